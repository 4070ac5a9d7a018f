// SPDX-License-Identifier: Apache-2.0
#pragma once

// The queue and the dead-letter topic to which the simulated `sluice sink` writes, and its clocks.
// Wherever the real sink would block, the events of the simulation run.
//
// Ownership: the service and the machine of each run outlive the events of the simulation.

#include <google/cloud/tasks/v2/task.pb.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/consumer/host.h"
#include "sim/consumer/source_checker.h"
#include "sink_runner/run/sink_environment.h"

namespace sluice::sim::consumers {

class TaskService {
 public:
  TaskService(World* world, const SinkPlan* plan, SinkChecker* checker)
      : world_(*world), plan_(*plan), checker_(*checker) {}

  /// Begins a run on `machine`, without trouble so far.
  [[nodiscard]] sink_runner::SinkEnvironment Connect(ClientHost* machine, const RunPlan& run,
                                                     std::shared_ptr<env::FileSystem> files);
  void BeginTrouble();
  void AddSecret() { has_secret_ = true; }

 private:
  class Creator;
  class Topic;
  class WallClock final : public env::Clock {
   public:
    explicit WallClock(const World* world) : world_(*world) {}
    [[nodiscard]] Time Now() const override { return world_.now(); }
    [[nodiscard]] Duration RealTimeUntil(Time /*deadline*/) const override { return {}; }

   private:
    const World& world_;
  };
  class SteadyClock final : public env::MonotonicClock {
   public:
    explicit SteadyClock(const World* world) : world_(*world) {}
    [[nodiscard]] env::MonotonicTime Now() const override { return world_.Monotonic(); }

   private:
    const World& world_;
  };

  [[nodiscard]] bool Has(RunPlan::Trouble trouble) const;
  [[nodiscard]] bool is_down() const;
  [[nodiscard]] sink::CreateOutcome Create(const google::cloud::tasks::v2::Task& task);
  [[nodiscard]] sink::CreateOutcome CreateBatch(sink::TaskBatch* batch);

  World& world_;
  const SinkPlan& plan_;
  SinkChecker& checker_;
  const WallClock wall_clock_{&world_};
  const SteadyClock clock_{&world_};
  RunPlan run_;
  Time trouble_until_ = absl::InfinitePast();
  bool has_secret_ = false;
  std::set<std::string> names_;
  std::map<std::string, std::vector<sink::CreateOutcome>> batches_;  // by request id
  std::shared_ptr<sink::Mailbox> mailbox_;  // the first of the run, which gets the results
};

}  // namespace sluice::sim::consumers
