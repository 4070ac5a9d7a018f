// SPDX-License-Identifier: Apache-2.0
#include "sim/simulation.h"

#include <algorithm>
#include <memory>

#include "sim/cluster.h"
#include "sim/flow_workload.h"
#include "sim/full_disk_workload.h"
#include "sim/job_workload.h"
#include "sim/message_workload.h"
#include "sim/one_machine.h"
#include "sim/result_workload.h"
#include "sim/task_workload.h"
#include "sim/workload.h"
#include "sim/world.h"

namespace sluice::sim {
namespace {

constexpr Duration kChaosTime = absl::Seconds(90);
constexpr Duration kChaosTimeOfJobs = absl::Minutes(10);
constexpr Duration kDrainTimeMax = absl::Hours(6);
constexpr Duration kDrainStep = absl::Seconds(20);
// Less than the time after which the engine follows a clock that jumped
// (engine/lane/engine_time.h).
constexpr Duration kClockAheadMax = absl::Seconds(55);

class Simulation {
 public:
  Simulation(std::uint64_t seed, const SimulationOptions& options)
      : world_(seed, options),
        deployment_((options.is_cluster ? MakeCluster : MakeOneMachine)(world_, workloads_)),
        start_(world_.now()),
        chaos_time_(options.clients == Clients::kJobs ? kChaosTimeOfJobs : kChaosTime),
        clock_random_(seed),
        fault_gap_max_(world_.random().Pick<Duration>(absl::Seconds(40), absl::Seconds(10),
                                                      absl::Seconds(4))) {
    if (options.clients == Clients::kJobs) {
      workloads_.push_back(MakeJobWorkload(world_));
      return;
    }
    if (options.clients == Clients::kFullDisk) {
      workloads_.push_back(MakeFullDiskWorkload(world_, chaos_time_));
      return;
    }
    if (options.clients == Clients::kResults) {
      workloads_.push_back(MakeResultWorkload(world_, start_ + chaos_time_));
      return;
    }
    if (options.clients == Clients::kFlows) {
      workloads_.push_back(MakeFlowWorkload(world_, start_ + chaos_time_));
      return;
    }
    if (options.clients != Clients::kMessages) {
      workloads_.push_back(MakeTaskWorkload(world_, start_ + chaos_time_));
    }
    if (options.clients != Clients::kTasks) {
      workloads_.push_back(MakeMessageWorkload(world_, start_ + chaos_time_));
    }
  }

  SimulationReport Run() {
    deployment_->Start();
    for (const auto& workload : workloads_) workload->Begin();
    start_ = world_.now();  // a workload may take time to prepare
    ScheduleNextFault();
    ScheduleClockJump();
    if (world_.has_erasures()) ScheduleErasure(1);
    world_.RunUntil(start_ + chaos_time_);
    if (world_.ok()) Drain();
    world_.report().counts["cold task commands"] += world_.server().cold_commands();
    world_.report().counts["segments compacted"] += world_.server().evacuated_segments();
    world_.report().counts["crashes during compaction"] += world_.server().crashes_in_compaction();
    world_.report().counts["erasure sweeps"] += world_.server().sweeps();
    world_.report().counts["crashes during sweeps"] += world_.server().crashes_in_sweep();
    return world_.report();
  }

 private:
  void ScheduleNextFault() {
    Random& random = world_.random();
    Time time = world_.now() + random.UpTo(fault_gap_max_);
    if (world_.options().clients ==
        Clients::kJobs) {  // one fault hits each minute's runs as they start
      const Time minute = start_ + absl::Ceil(world_.now() - start_, absl::Minutes(1));
      time = std::min(time, minute + random.UpTo(absl::Milliseconds(random.Pick(2, 20, 200))));
    }
    world_.loop().At(time, [this] {
      if (world_.now() - start_ > chaos_time_ * 0.8) return;
      deployment_->InjectFault();
      ScheduleNextFault();
    });
  }

  void ScheduleErasure(std::uint64_t number) {
    world_.loop().At(world_.now() + world_.random().UpTo(chaos_time_ / 4), [this, number] {
      if (world_.now() - start_ > chaos_time_) return;
      world_.Trace("erasure {}", number);
      world_.server().Erase(number);
      ScheduleErasure(number + 1);
    });
  }

  // Uses a random generator of its own: clients do not notice the clock, so their events must not
  // depend on it.
  void ScheduleClockJump() {
    const Time begin = world_.now() + clock_random_.UpTo(absl::Seconds(60));
    const Time end = begin + clock_random_.UpTo(kClockAheadMax);
    const Duration ahead = absl::Hours(clock_random_.Pick(1, 24 * 40, 24 * 4000));
    world_.loop().At(begin, [this, ahead] {
      world_.Trace("the clock is ahead by {}", absl::FormatDuration(ahead));
      world_.server().SetClockAhead(ahead);
    });
    world_.loop().At(end, [this] {
      world_.Trace("the clock is correct again");
      world_.server().SetClockAhead(absl::ZeroDuration());
      if (world_.now() - start_ < chaos_time_) ScheduleClockJump();
    });
  }

  void Drain() {
    world_.Trace("faults stop");
    for (const auto& workload : workloads_) workload->FaultsStopped();
    deployment_->StopFaults();
    const Time end = world_.now() + kDrainTimeMax;
    bool is_drained = false;
    while (world_.ok() && !is_drained && world_.now() < end) {
      world_.RunUntil(world_.now() + kDrainStep);
      is_drained = world_.server().is_running() && !world_.server().has_pending_erasure() &&
                   std::ranges::all_of(workloads_, [](const auto& w) { return w->IsDrained(); });
    }
    if (!world_.ok()) return;
    if (!is_drained) {
      return world_.Fail(fmt::format("not drained {} after the faults stopped",
                                     absl::FormatDuration(kDrainTimeMax)));
    }
    for (const auto& workload : workloads_) {
      if (world_.ok()) workload->CheckFinalState();
    }
    if (world_.ok()) deployment_->CheckFinalState();
  }

  World world_;
  Workloads workloads_;
  const std::unique_ptr<Deployment> deployment_;
  Time start_;
  const Duration chaos_time_;
  Random clock_random_;
  const Duration fault_gap_max_;
};

}  // namespace

SimulationReport RunSimulation(std::uint64_t seed, const SimulationOptions& options) {
  return Simulation(seed, options).Run();
}

}  // namespace sluice::sim
