// SPDX-License-Identifier: Apache-2.0
// sluice_repair_sim: simulates the repair of a cluster (src/journal/README.md). Options:
// seed_runner.h.
//
// Each round applies one fault, with kills and freezes around it, and then lets the cluster settle.
// It checks that only the loss of confirmed records needs an operator, that no node takes over
// while the operator has yet to choose, and that every node ends up with the chosen history.

#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <map>

#include "sim/repair/node.h"
#include "sim/seed_runner.h"
#include "sluice/status.h"

namespace sluice::sim {
namespace {

using journal::ReplicaState;
using Frames = std::vector<std::string>;

constexpr int kRounds = 8;
constexpr int kSettleSecondsMax = 300;

enum class RepairSabotage : std::uint8_t { kNone, kLoseConfirmed, kTakeAnyCopy, kResetNodesAhead };

struct RepairOptions {
  RepairSabotage sabotage = RepairSabotage::kNone;
  bool is_verbose = false;
};

struct RepairReport {
  std::vector<std::string> failures;
  std::uint64_t trace_hash = 0;
  std::map<std::string, std::uint64_t> counts;
};

bool IsPrefix(const Frames& prefix, const Frames& all) {
  return std::ranges::mismatch(prefix, all).in1 == prefix.end();
}

class RepairRun {
 public:
  RepairRun(std::uint64_t seed, const RepairOptions& options) : options_(options), random_(seed) {
    for (const char* const address : {"a", "b", "c"}) {
      nodes_
          .emplace_back(address, journal_,
                        RepairNode::Events{std::bind_front(&RepairRun::OnAccepted, this),
                                           std::bind_front(&RepairRun::Fail, this)})
          .Restart(absl::ZeroDuration());
    }
  }

  RepairReport Run() {
    for (int round = 0; round < kRounds && Settle(); ++round) {
      backups_.push_back(nodes_.front().disk);
      Disturb();
      Wait(random_.Between(1, 10));
      Disturb();
      ApplyFault();
    }
    Settle();
    report_.trace_hash = random_.Bits();
    return report_;
  }

 private:
  void Note(const std::string& what, std::string_view detail = "") {
    if (options_.is_verbose)
      fmt::print("{} offset {}: {} {}\n", absl::FormatTime(loop_.now(), absl::UTCTimeZone()),
                 journal_.end(), what, detail);
    ++report_.counts[what];
  }
  void Fail(const std::string& failure) {
    if (report_.failures.empty()) report_.failures.push_back(failure);
  }
  RepairNode& AnyNode() { return nodes_[random_.Below(nodes_.size())]; }

  void Wait(std::int64_t seconds) {
    for (; seconds > 0; --seconds) {
      const Time end = loop_.now() + absl::Seconds(1);
      while (loop_.RunOne(end)) {
      }
      for (RepairNode& node : nodes_) {
        if (node.Is(ReplicaState::kNeedsCopy) && random_.OneIn(3)) FetchCopy(node);
        if (node.Is(ReplicaState::kAhead) && !is_tail_lost_)
          Fail("a node needs an operator, although no confirmed record is lost");
        if (node.Is(ReplicaState::kAhead) && options_.sabotage == RepairSabotage::kResetNodesAhead)
          Install(node, backups_.back());
      }
    }
  }

  void OnAccepted(RepairNode& node, journal::Kind kind) {
    if (kind == journal::Kind::kClaim) {
      Note("takeovers", node.address());
      if (is_choice_due_) Fail("a node has taken over before the operator chose a history");
    }
    if (kind != journal::Kind::kFrame) return;
    // A former owner that was frozen learns late of a frame that its successor already has.
    if (IsPrefix(node.disk.frames, promised_)) return Note("late confirmations", node.address());
    if (is_tail_lost_ && !IsPrefix(promised_, node.disk.frames))
      return Note("diverged frames", node.address());
    if (!IsPrefix(promised_, node.disk.frames)) Fail("the owner lacks an acknowledged frame");
    if (!is_tail_lost_) promised_ = node.disk.frames;
  }

  // --- Faults ---

  void Disturb() {
    RepairNode& node = AnyNode();
    if (random_.OneIn(3)) {
      Note("kills", node.address());
      node.Restart(random_.UpTo(absl::Seconds(20)));
    } else if (random_.OneIn(3)) {
      Note("freezes", node.address());
      node.Freeze(random_.UpTo(absl::Seconds(8)));
    }
  }

  void Install(RepairNode& node, RepairDisk disk) {
    node.disk = std::move(disk);
    node.Restart(random_.UpTo(absl::Seconds(2)));
  }

  void ApplyFault() {
    const journal::Position& backed_up = backups_.back().data.position;
    if (random_.OneIn(2)) journal_.first = backed_up.link.offset;
    switch (random_.Below(6)) {
      case 0:
        Note("lost or outdated disks");
        return Install(AnyNode(),
                       random_.OneIn(2) ? RepairDisk() : backups_[random_.Below(backups_.size())]);
      case 1:
        Note("damaged disks");
        return Install(
            AnyNode(),
            {{.is_empty = false, .position = {backed_up.cluster_id}, .damage = DataLoss("damage")},
             {}});
      case 2:
        Note("losses of all disks");
        for (RepairNode& node : nodes_) Install(node, {});
        return;
      case 3:
        journal_.is_replicating = false;
        Wait(random_.Between(1, 10));
        Note("synchronous failovers");
        return FailOver(options_.sabotage == RepairSabotage::kLoseConfirmed
                            ? backed_up.link.offset + 1
                            : journal_.confirmed_end);
      default:
        Note("asynchronous failovers");
        FailOver(std::max(backed_up.link.offset, backed_up.recoveries.last) + 1);
        return ChooseHistory();
    }
  }

  void FailOver(journal::Offset end_min) {
    journal_.confirmed_end = random_.Between(end_min, journal_.end());
    journal_.records.resize(static_cast<std::size_t>(journal_.confirmed_end));
    journal_.is_replicating = true;
  }

  // --- Repair ---

  void FetchCopy(RepairNode& node) {
    const journal::RepairState state = node.member()->repair_state();
    std::vector<const RepairDisk*> sources;
    for (RepairNode& donor : nodes_) {
      if (donor.member() != nullptr && std::ranges::count(state.Donors(), donor.address()) > 0)
        sources.push_back(&donor.disk);
    }
    for (auto backup = backups_.rbegin(); backup != backups_.rend(); ++backup)
      sources.push_back(&*backup);
    if (options_.sabotage == RepairSabotage::kTakeAnyCopy) return Install(node, backups_.front());
    for (const RepairDisk* source : sources) {
      const journal::Position& position = source->data.position;
      if (!state.CheckCopy(position, journal_.first, journal_.Contains(position.link)).ok())
        continue;
      Note("copies", node.address());
      return Install(node, *source);
    }
  }

  void ChooseHistory() {
    const auto has_lost_frames = [this](const RepairNode& node) {
      return !journal_.Contains(node.disk.data.position.link);
    };
    if (std::ranges::none_of(nodes_, has_lost_frames)) return;
    std::map<const RepairNode*, Frames> tails;
    for (const RepairNode& node : nodes_) {
      if (has_lost_frames(node)) tails[&node] = node.disk.frames;
    }
    is_tail_lost_ = true;
    Wait(30);  // all nodes have started
    // Once a hold is the last word, it outlasts the nodes that wrote it.
    for (RepairNode& node : nodes_) {
      if (node.Is(ReplicaState::kOwner) && random_.OneIn(2)) node.Restart(absl::ZeroDuration());
    }
    is_choice_due_ = true;
    Wait(3);
    if (std::ranges::none_of(nodes_,
                             [](RepairNode& node) { return node.Is(ReplicaState::kOwner); }))
      Disturb();
    Wait(30);
    is_choice_due_ = false;
    for (const auto& [node, frames] : tails) {
      if (!IsPrefix(frames, node->disk.frames))
        Fail("a node has discarded frames before the operator chose a history");
    }

    RepairNode& chosen = AnyNode();
    const bool is_from_journal = random_.OneIn(3);
    Note(is_from_journal ? "recoveries from the journal" : "recoveries from a node",
         chosen.address());
    promised_ = is_from_journal ? backups_.back().frames : chosen.disk.frames;
    // Two operators may act at the same time.
    for (std::int64_t operators = random_.Between(1, 2); operators > 0; --operators) {
      journal::Member* const member = AnyNode().member();
      const Status status =
          member == nullptr
              ? Unavailable("a node is down")
              : member->Recover(is_from_journal ? journal::kFromJournal : chosen.address())
                    .status();
      if (!status.ok()) Fail(fmt::format("the recovery is refused: {}", Message(status)));
    }
    Wait(1);
  }

  /// Returns when all nodes have the same new frames.
  bool Settle() {
    const journal::Offset begin = journal_.end();
    const auto is_current = [&](RepairNode& node) {
      const bool follows = node.Is(ReplicaState::kStandby) || node.Is(ReplicaState::kOwner);
      return follows && node.disk.data.position.link.offset > begin &&
             journal_.Contains(node.disk.data.position.link) &&
             node.disk.frames == nodes_.front().disk.frames;
    };
    for (int second = 0; second < kSettleSecondsMax && !std::ranges::all_of(nodes_, is_current);
         ++second) {
      for (RepairNode& node : nodes_) node.is_writing = second % 4 < 2;
      if (second < 5 && random_.OneIn(3)) Disturb();
      Wait(1);
    }
    if (!std::ranges::all_of(nodes_, is_current)) Fail("the nodes do not converge");
    if (!IsPrefix(promised_, nodes_.front().disk.frames))
      Fail("the cluster has lost the chosen history");
    promised_ = nodes_.front().disk.frames;
    is_tail_lost_ = false;
    for (RepairNode& node : nodes_) node.is_writing = true;
    return report_.failures.empty();
  }

  const RepairOptions options_;
  Random random_;
  EventLoop loop_{absl::UnixEpoch()};
  LossyJournal journal_{loop_, random_};
  std::deque<RepairNode> nodes_;
  std::vector<RepairDisk> backups_;
  Frames promised_;  // acknowledged, and not discarded by an operator
  bool is_tail_lost_ = false;
  bool is_choice_due_ = false;
  RepairReport report_;
};

struct RepairSimulation {
  using Options = RepairOptions;
  using Report = RepairReport;
  static constexpr const char* kProgram = "sluice_repair_sim";
  static constexpr const char* kAbout =
      "Runs the repair of a cluster in a deterministic simulation.";

  static std::map<std::string, RepairSabotage> Rules() {
    return {{"lose-confirmed", RepairSabotage::kLoseConfirmed},
            {"take-any-copy", RepairSabotage::kTakeAnyCopy},
            {"reset-nodes-ahead", RepairSabotage::kResetNodesAhead}};
  }
  static Report Run(std::uint64_t seed, const Options& options) {
    return RepairRun(seed, options).Run();
  }
  static void Add(const Report& report, Report* total) {
    for (const auto& [what, count] : report.counts) total->counts[what] += count;
  }
  static std::string Summary(const Report& total) { return fmt::format("{}", total.counts); }
};

}  // namespace
}  // namespace sluice::sim

int main(int argc, char** argv) {
  return sluice::sim::SeedRunner<sluice::sim::RepairSimulation>().Main(argc, argv);
}
