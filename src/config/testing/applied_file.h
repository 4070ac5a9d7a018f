// SPDX-License-Identifier: Apache-2.0
#pragma once

// For tests: an engine in memory, to which configuration files are applied one after another.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "config/engine_call.h"
#include "config/plan/execution.h"
#include "engine/engine.h"
#include "env/memory/file_system.h"
#include "sluice/env/system.h"
#include "store/model_store.h"

namespace sluice::config::fixture {

class AppliedFile final : engine::Dispatcher {
 public:
  explicit AppliedFile(const core::TaskLimits& limits = {}) : limits_(limits) {
    engine::Options options;
    options.is_dispatching = false;
    options.has_disk = false;
    options.limits = limits;
    options.log.segment_bytes_first = 1u << 20;
    SLUICE_CHECK(files_.CreateDirectory("log").ok(), "the files are in memory");
    engine_ = engine::Engine::Open(options,
                                   {.clock = &clock_,
                                    .files = &files_,
                                    .log_dir = "log",
                                    .store = std::make_unique<store::ModelStore>(),
                                    .dispatcher = this},
                                   nullptr)
                  .value();
  }
  ~AppliedFile() override { engine_->Stop(absl::ZeroDuration()); }

  Plan Apply(const Config& config, bool is_reload = false) {
    const auto save = [this](const DeclaredRecord& next) { record = next; };
    return ApplyDeclarations(config, {limits_, is_reload}, *engine_, record, save).value().steps;
  }
  engine::Reply Send(engine::Command command) {
    return Call(*engine_, std::move(command), kDeclarationWaitMax);
  }
  core::Queue Stored(const QueueName& name) {
    return std::get<core::Queue>(Send(engine::GetQueue{name}).value());
  }

  DeclaredRecord record;

 private:
  void Start(core::StartAttempt /*attempt*/, Finished /*finished*/) override {}
  void Cancel(const QueueName& /*queue*/) override {}

  const core::TaskLimits limits_;
  env::SystemClock clock_;
  env::MemoryFileSystem files_;
  std::unique_ptr<engine::Engine> engine_;
};

/// Returns the names of the resources with this action.
inline std::vector<std::string> NamesOf(const Plan& plan, PlanStep::Action action) {
  std::vector<std::string> names;
  for (const PlanStep& step : plan) {
    if (step.action == action) names.push_back(step.name);
  }
  return names;
}

/// Returns each change of a setting, and the name of each resource that is created.
inline std::vector<std::string> ChangesOf(const Plan& plan) {
  std::vector<std::string> changes = NamesOf(plan, PlanStep::Action::kCreate);
  for (const PlanStep& step : plan) changes.append_range(step.changes);
  return changes;
}

inline std::vector<std::string> RefusalsOf(const Plan& plan) {
  std::vector<std::string> refusals;
  for (const PlanStep& step : plan) {
    if (step.action == PlanStep::Action::kRefuse) refusals.push_back(step.WhyRefused());
  }
  return refusals;
}

}  // namespace sluice::config::fixture
