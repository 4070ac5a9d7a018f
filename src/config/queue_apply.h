// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies the queues of the configuration file to a running engine: creates missing queues, updates
// settings that differ, pauses and resumes. Never deletes a queue and never changes undeclared
// settings. Idempotent.
//
// Threading: blocks until the changes are durable; must not run on the lane.
// Failure: reports queues that cannot be applied and continues with the others.

#include <string>
#include <vector>

#include "config/config.h"
#include "engine/engine.h"
#include "sluice/status.h"

namespace sluice::config {

struct QueueChange {
  enum class Kind : std::uint8_t { kCreated, kUpdated };
  Kind kind = Kind::kCreated;
  QueueName name;
  /// `max_attempts 100 -> 5`, `state RUNNING -> PAUSED`; empty for a new queue
  /// without declared settings.
  std::vector<std::string> details;
};

struct ApplyReport {
  std::vector<QueueChange> changes;
  std::size_t unchanged = 0;
  std::vector<std::string> failures;  // each with the place in the file
};

ApplyReport ApplyQueues(const Config& config, engine::Engine& engine);

/// What applying the declaration would change, as in QueueChange::details.
[[nodiscard]] std::vector<std::string> PendingChanges(const QueueDeclaration& declared,
                                                      const core::Queue& present);

/// Returns an error if the declaration conflicts with settings of `present` that it does not name,
/// such as its order, so that the engine would refuse the update. The engine can also refuse it
/// because of the settings of the queue's keys, which this does not look at.
Status CheckDeclaredUpdate(const QueueDeclaration& declared, const core::Queue& present,
                           const core::TaskLimits& limits);

/// Prepares a reload: removes the state RUNNING from the queues that `previous` declared with it,
/// too. An operator who has paused such a queue does not expect a reload to resume it. The same
/// applies to the state ENABLED of jobs.
void KeepPauses(const Config& previous, Config* config);

/// For example `2 created, 1 updated, 5 unchanged`.
[[nodiscard]] std::string Summary(const ApplyReport& report);

}  // namespace sluice::config
