// SPDX-License-Identifier: Apache-2.0
#include "sim/full_disk_workload.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "sim/full_disk_clients.h"

namespace sluice::sim {
namespace {

constexpr Duration kFullTimeMin = absl::Minutes(3);
constexpr Duration kFullTimeMax = absl::Minutes(15);
constexpr Duration kCheckInterval = absl::Seconds(20);

class FullDiskWorkload final : public Workload {
 public:
  FullDiskWorkload(World& world, Duration chaos_time)
      : world_(world), random_(world.random()), chaos_time_(chaos_time), clients_(world) {}

  void Begin() override {
    clients_.Begin();
    chaos_end_ = world_.now() + chaos_time_;
    ScheduleBallast(absl::Seconds(10));
    ScheduleNewTask();
  }

  void ServerCrashed() override {}
  /// A cluster has no owner while no node has room for the frames that it lacks. It must resume
  /// once an operator adds space.
  void FaultsStopped() override {
    world_.loop().At(world_.now() + absl::Minutes(1), [this] {
      const auto can_serve = [](const SimServer* each) {
        return each->is_running() || each->is_following();
      };
      if (std::ranges::any_of(world_.machines(), can_serve)) return;
      ++world_.report().counts["clusters without room on any node"];
      for (SimServer* each : world_.machines()) each->LeaveFree(std::nullopt);
    });
  }

  bool IsDrained() override {
    if (!std::exchange(has_left_disk_full_, true)) LeaveDiskFull();
    return world_.ok() && clients_.IsAllDone();
  }

  void CheckFinalState() override { clients_.CheckFinalState(); }

 private:
  [[nodiscard]] std::uint64_t reserve() { return world_.server().options().reserve_bytes; }

  void FillDisk(SimServer& server, std::uint64_t free_bytes) {
    world_.Trace("another program leaves {} bytes free", free_bytes);
    server.LeaveFree(free_bytes);
  }

  void TakeAllSpace(SimServer& server) {
    world_.Trace("another program takes all space");
    server.TakeAllSpace();
  }

  void ScheduleBallast(Duration within) {
    world_.loop().At(world_.now() + random_.UpTo(within), [this] {
      if (world_.now() > chaos_end_) return;
      for (SimServer* server : world_.machines()) {
        if (random_.OneIn(3)) {
          TakeAllSpace(*server);
        } else {
          FillDisk(*server, reserve() / 2 + random_.Below(random_.Pick(reserve() / 2, reserve(),
                                                                       4 * reserve())));
        }
      }
      ScheduleBallast(absl::Seconds(60));
    });
  }

  void ScheduleNewTask() {
    world_.loop().At(world_.now() + random_.UpTo(absl::Seconds(6)), [this] {
      if (world_.now() > chaos_end_) return;
      clients_.CreateTask(random_.Pick("healthy", "failing", "retrying"), 100, world_.now());
      ScheduleNewTask();
    });
  }

  void Await(std::string_view failure, absl::FunctionRef<bool()> is_done) {
    const Time end = world_.now() + kFullTimeMax;
    while (world_.ok() && !is_done()) {
      if (world_.now() > end) world_.Fail(std::string(failure));
      world_.RunUntil(world_.now() + kCheckInterval);
    }
  }

  /// The disk stays full for a while after the faults have stopped.
  void LeaveDiskFull() {
    SimServer& server = world_.server();
    FillDisk(server, reserve() / 2 + random_.Below(reserve() / 2));
    world_.RunUntil(world_.now() + kFullTimeMin);
    Await("healthy work does not drain on a full disk",
          [this] { return clients_.IsHealthyWorkDone(); });

    world_.Trace("the outage ends");
    clients_.EndOutage();
    Await("a backlog does not drain although its receiver is back",
          [this] { return clients_.IsWorkOfOutageDone(); });

    TakeAllSpace(server);
    world_.RunUntil(world_.now() + random_.UpTo(kFullTimeMax));
    const std::uint64_t before = server.disk().store_bytes();
    const std::uint64_t removed = clients_.RemoveQueues();
    Await("a deletion frees no space",
          [&] { return server.disk().store_bytes() + removed / 2 <= before; });

    if (random_.OneIn(2)) LetWritesWait(server);
    world_.Trace("the disk has room");
    for (SimServer* each : world_.machines()) each->LeaveFree(std::nullopt);
    clients_.NoteRoom();
  }

  /// The server accepts large tasks before it notices that even its reserve is gone.
  void LetWritesWait(SimServer& server) {
    world_.Trace("the reserve file is lost");
    server.LeaveFree(std::nullopt);
    world_.RunUntil(world_.now() + kCheckInterval);
    server.LoseReserveFile();
    for (int i = 0; i < 8; ++i) clients_.CreateTask("healthy", reserve() / 4, world_.now());
    world_.RunUntil(world_.now() + absl::Minutes(1));
    world_.report().counts["waits for space"] += server.waits_for_space();
  }

  World& world_;
  Random& random_;
  const Duration chaos_time_;
  Time chaos_end_;
  FullDiskClients clients_;
  bool has_left_disk_full_ = false;
};

}  // namespace

std::unique_ptr<Workload> MakeFullDiskWorkload(World& world, Duration chaos_time) {
  return std::make_unique<FullDiskWorkload>(world, chaos_time);
}

}  // namespace sluice::sim
