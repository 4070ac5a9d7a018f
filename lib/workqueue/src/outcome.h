// SPDX-License-Identifier: Apache-2.0
#pragma once

// Settles a run according to its outcome. Transient errors of the store are retried for a few
// seconds; then the key stays in progress, and runs again when its lease has expired.
//
// Threading: any thread; blocks.

#include <cstdint>
#include <functional>
#include <optional>

#include "context.h"
#include "sluice/workqueue/claim.h"
#include "sluice/workqueue/handler.h"
#include "sluice/workqueue/queue.h"

namespace sluice::workqueue {

struct SettlementRules {
  std::int64_t attempts_max = 0;  // 0: no limit
  /// DispatcherOptions::backoff.
  std::function<Duration(std::int64_t attempt)> backoff = {};
  bool may_have_dead_letter = true;
  /// The run was told to stop, so a failure says nothing about the key.
  bool was_stopped = false;
};

struct SettledRun {
  Status status;
  std::optional<Object> queued;  // if the key was put back
  std::optional<FailureEvent> failure;
  bool is_complete = false;
};

[[nodiscard]] SettledRun Settle(WorkQueue& queue, Claim& claim, const Outcome& outcome,
                                const SettlementRules& rules);

}  // namespace sluice::workqueue
