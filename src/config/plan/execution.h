// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies the configuration file to an engine: reads the resources, makes the plan, executes it,
// and keeps the record of what the file has declared.
//
// Threading: blocks until the changes are durable, so it must not run on the lane.
// Failure: an entry that the engine refuses does not stop the others.

#include <vector>

#include "absl/functional/function_ref.h"
#include "config/config.h"
#include "config/plan/plan.h"
#include "engine/engine.h"

namespace sluice::config {

struct ExecutedPlan {
  /// The steps as they have turned out. Those that the engine has refused are refusals.
  Plan steps;
  /// The warnings of all jobs, whether they are declared or not.
  std::vector<core::JobWarning> job_warnings;
};

/// Calls `save` with the record before the first change, and again after the last. Each record must
/// be durable before any later command. `record` is the one that was saved last.
/// Errors: those of the engine if the resources cannot be read, in which case nothing has changed.
StatusOr<ExecutedPlan> ApplyDeclarations(const Config& declared, const PlanOptions& options,
                                         engine::Engine& engine, const DeclaredRecord& record,
                                         absl::FunctionRef<void(const DeclaredRecord&)> save);

}  // namespace sluice::config
