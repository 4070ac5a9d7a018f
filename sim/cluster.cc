// SPDX-License-Identifier: Apache-2.0
#include "sim/cluster.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/sim_journal.h"
#include "sim/sim_node.h"
#include "store/keys.h"

namespace sluice::sim {
namespace {

constexpr std::size_t kNodes = 3;
constexpr Duration kLeaseMax = absl::Seconds(2);
/// By then the owner has outlived kLeaseMax even if its clock is slow, and its next append is too
/// old to renew the lease.
constexpr Duration kOutageNoticedWithin = absl::Seconds(3);
/// Outlasts the leases of most messages.
constexpr Duration kLongStall = absl::Seconds(15);
constexpr Duration kRestartTimeMax = absl::Seconds(5);
constexpr Duration kStaleReadInterval = absl::Milliseconds(100);
/// For standbys to have what the owner has, once nothing changes.
constexpr Duration kSettleTime = absl::Seconds(3);
constexpr int kSettleRoundsMax = 100;

/// Without the values that have positions in the node's own log.
std::map<std::string, std::string> ReplicatedRows(const store::Store& store) {
  std::map<std::string, std::string> rows;
  const auto scanned = store.Scan({"", "\xff", SIZE_MAX}, [&](auto key, std::string_view value) {
    const auto family = static_cast<store::Family>(key.front());
    const bool is_local = family == store::Family::kMeta || family == store::Family::kMessages;
    if (key != store::kNeededSegmentsKey && key != store::kErasureProgressKey)
      rows.emplace(key, is_local ? "" : value);
    return true;
  });
  SLUICE_CHECK(scanned.ok(), "the model store can be read");
  return rows;
}

class Cluster final : public Deployment {
 public:
  Cluster(World& world, const Workloads& workloads)
      : world_(world),
        random_(world.random()),
        workloads_(workloads),
        delay_max_(
            random_.Pick(absl::Microseconds(300), absl::Milliseconds(5), absl::Milliseconds(40))),
        // Short stalls leave the checkers of leases sharp; long ones depose the owner.
        stall_max_(random_.Pick(
            absl::Milliseconds(300), 2 * kLeaseMax,
            world.options().clients == Clients::kMessages ? kLongStall : 2 * kLeaseMax)),
        options_(world.DrawServerOptions()),
        journal_(world, delay_max_) {
    options_.log.durability = log::Durability::kOs;
    const Duration commit_time_max = 30 * delay_max_ + absl::Milliseconds(200);
    options_.answer_delay_max = stall_max_ + commit_time_max;
    options_.lease_loss_max = std::min(stall_max_, kOutageNoticedWithin) + commit_time_max;
    options_.lane.message_limits.pause_min += stall_max_;
    for (std::size_t place = 0; place < kNodes; ++place) AddMachine(place);
    world_.set_server(nodes_[0]);
  }

  void Start() override {
    for (std::size_t place = 0; place < kNodes; ++place) StartNode(place);
    while (owner_ == nullptr && world_.ok()) world_.RunUntil(world_.now() + delay_max_);
  }

  void InjectFault() override {
    std::size_t place = random_.Below(kNodes);
    if (owner_ != nullptr && random_.OneIn(2)) {
      while (nodes_[place] != owner_) place = (place + 1) % kNodes;
    }
    SimNode& node = *nodes_[place];
    if (!node.is_up()) return;
    switch (random_.Below(12)) {
      case 0:
        Note("kills", node);
        return Restart(place, false);
      case 1:
        Note("power cuts", node);
        return Restart(place, true);
      case 2:
        Note("power cuts of all nodes", node);
        for (place = 0; place < kNodes; ++place) Restart(place, true);
        return;
      case 3:
        Note("lost disks", node);
        Restart(place, true);
        return AddMachine(place);
      case 4:
        Note("disk faults", node);
        is_disk_faulty_[place] = true;
        if (random_.OneIn(2)) return node.ArmPowerCut(30);
        return node.ArmDiskFault(
            random_.Pick(env::SimOperation::kWrite, env::SimOperation::kSyncData), 20);
      case 5:
        return HandOver();
      default:
        return Stall(node);
    }
  }

  void StopFaults() override {
    journal_.StopFaults();
    for (std::size_t place = 0; place < kNodes; ++place) {
      if (is_disk_faulty_[place]) Restart(place, true);
    }
  }

  void CheckFinalState() override {
    for (int round = 0; round < kSettleRoundsMax; ++round) {
      world_.RunUntil(world_.now() + kSettleTime);
      if (std::ranges::any_of(nodes_, &SimNode::has_pending_erasure)) {
        world_.server().RequestFrame();
      } else if (HaveStandbysAll()) {
        return;
      }
    }
    world_.Fail(
        "a standby has other records than the owner, or keeps erased data or a log that nobody "
        "needs");
  }

 private:
  void Note(const std::string& what, const SimNode& node) {
    world_.Trace("{}: {}", what, node.address());
    ++world_.report().counts[what];
  }

  void AddMachine(std::size_t place) {
    const journal::MemberOptions member{
        .address = fmt::format("node{}", place),
        .lease = random_.Pick(kLeaseMax / 2, kLeaseMax),
        .part_bytes_max = random_.Pick<std::size_t>(400, journal::kRecordBytesMax)};
    SimNode& node =
        *machines_.emplace_back(std::make_unique<SimNode>(world_, options_, member, journal_));
    node.set_on_exit([this, place] { Restart(place, is_disk_faulty_[place]); });
    node.set_on_elected([this, &node] { OnElected(node); });
    nodes_[place] = &node;
    world_.machines().push_back(&node);
  }

  void StartNode(std::size_t place) {
    SimNode& node = *nodes_[place];
    if (node.is_up()) return;
    const Status status = node.Start();
    world_.Trace("{} starts", node.address());
    if (!status.ok()) world_.Fail(fmt::format("a node does not start: {}", Message(status)));
  }

  void Restart(std::size_t place, bool is_power_cut) {
    nodes_[place]->Kill(is_power_cut);
    is_disk_faulty_[place] = false;
    if (nodes_[place] == owner_) LoseOwner();
    world_.loop().At(world_.now() + random_.UpTo(kRestartTimeMax),
                     [this, place] { StartNode(place); });
  }

  /// One at a time, so that ServerOptions::answer_delay_max holds.
  bool BeginStall() {
    if (world_.now() < next_stall_) return false;
    next_stall_ = world_.now() + options_.answer_delay_max;
    return true;
  }

  void Stall(SimNode& node) {
    if (!BeginStall()) return;
    const Duration span = random_.OneIn(2) ? stall_max_ : random_.UpTo(stall_max_);
    world_.loop().At(world_.now() + span, [this, span] {
      for (const auto& workload : workloads_) workload->StallEnded(span);
    });
    if (random_.OneIn(5)) {
      Note("journal outages", node);
      CutOffAll(span);
    } else if (random_.OneIn(2)) {
      Note("freezes", node);
      node.Freeze(span);
    } else {
      Note("nodes cut off", node);
      node.CutOff(span);
    }
  }

  void CutOffAll(Duration span) {
    for (SimNode* each : nodes_) {
      each->CutOff(span);
      if (options_.sabotage == Sabotage::kIgnoreOutage) each->PretendLease(span);
    }
    if (span <= kOutageNoticedWithin) return;
    world_.loop().At(world_.now() + kOutageNoticedWithin, [this, span] {
      if (owner_ == nullptr) return;
      Note("outages that an owner notices", *owner_);
      for (const auto& workload : workloads_) workload->JournalAway(span - kOutageNoticedWithin);
    });
  }

  void HandOver() {
    if (owner_ == nullptr || !BeginStall()) return;
    Note("hand-overs", *owner_);
    owner_->HandOver(random_.OneIn(2) ? "" : nodes_[random_.Below(kNodes)]->address());
  }

  void LoseOwner() {
    owner_ = nullptr;
    world_.DisconnectClients();
    for (const auto& workload : workloads_) workload->ServerCrashed();
  }

  void OnElected(SimNode& node) {
    Note("elections", node);
    // A node may learn of its own claim after the next one was accepted.
    if (node.epoch() < epoch_) return ReadFromStale(node, node.epoch());
    if (owner_ != nullptr) {
      ReadFromStale(*owner_, epoch_);
      LoseOwner();
    }
    owner_ = &node;
    world_.set_server(owner_);
    if (std::exchange(epoch_, node.epoch()) == 0) return;
    for (const auto& workload : workloads_) workload->ServerStarted();
  }

  /// A client that still talks to the owner of `epoch` must get no answer.
  void ReadFromStale(SimNode& node, std::uint64_t epoch) {
    if (!node.is_running() || node.epoch() != epoch) return;
    ++world_.report().counts["reads from former owners"];
    node.Submit(engine::GetQueue{{{"p", "l"}, "q0"}}, [this, &node](const engine::Reply&) {
      world_.Fail(node.address() + " has answered a read after another node took over");
    });
    world_.loop().At(world_.now() + kStaleReadInterval,
                     [this, &node, epoch] { ReadFromStale(node, epoch); });
  }

  [[nodiscard]] bool HaveStandbysAll() const {
    if (owner_ == nullptr) return false;
    const auto rows = ReplicatedRows(owner_->store());
    return std::ranges::all_of(nodes_, [&](SimNode* node) {
      return node == owner_ || (ReplicatedRows(node->store()) == rows && node->IsLogUnneeded());
    });
  }

  World& world_;
  Random& random_;
  const Workloads& workloads_;
  const Duration delay_max_;
  const Duration stall_max_;
  ServerOptions options_;
  SimJournal journal_;
  std::vector<std::unique_ptr<SimNode>> machines_;  // also replaced ones: events refer to them
  std::array<SimNode*, kNodes> nodes_ = {};
  std::array<bool, kNodes> is_disk_faulty_ = {};
  SimNode* owner_ = nullptr;  // the last one elected, until its process ends
  std::uint64_t epoch_ = 0;
  Time next_stall_;
};

}  // namespace

std::unique_ptr<Deployment> MakeCluster(World& world, const Workloads& workloads) {
  return std::make_unique<Cluster>(world, workloads);
}

}  // namespace sluice::sim
