// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rule by which a failed task is resent only once.
//
// While the task is a dead letter, only a redrive sends it, which removes the dead letter in the
// same write. After a redrive, the new task has taken over, and has its own entry in the history
// once it ends. So a replay may copy a failure only if it has neither a dead letter nor such a
// successor. That needs no lock, because an entry never gets its dead letter back.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstdint>
#include <map>

#include "admin/steps.h"
#include "engine/history_query.h"

namespace sluice::admin::handlers {

enum class WhyNotReplayed : std::uint8_t {
  kIsDeadLetter,
  /// Nothing marks a corrected task that its sender has created again. So a task counts as redriven
  /// if a later task with its name or its new id waits or is in the history. A purge leaves no such
  /// entry, and so undoes a redrive.
  kWasRedriven,
};
using UnreplayedFailures = std::map<engine::HistoryNumber, WhyNotReplayed>;

/// Finds the entries of `page` that a replay must not copy. All must belong to one queue.
AsyncOr<UnreplayedFailures> FindUnreplayedFailures(Steps& steps, const engine::HistoryPage& page);

}  // namespace sluice::admin::handlers
