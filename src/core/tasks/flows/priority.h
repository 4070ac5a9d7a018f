// SPDX-License-Identifier: Apache-2.0
#pragma once

// The priority classes, which group the flows and the lines of hosts (flow.h) by how well their
// receivers respond, so that failing receivers cannot crowd out healthy ones. Each class has a
// ready queue that is served round robin, and the classes share the queue's rate by weight.
//
// A receiver is "responding" if it has a recent success and no overdue requests. It "owes a
// response" if its requests have gone unanswered (core/responsiveness.h).
//
// Plain values; any thread.

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/responsiveness.h"
#include "core/sharing.h"

namespace sluice::core {

enum class PriorityClass : std::uint8_t {
  /// The receiver is responding, and gets its tasks soon after they become due.
  kPrompt,
  /// The next request will test whether the receiver works (a probe), or the receiver keeps failing
  /// despite a recent success. Flows that are deferred (QueueTurns::Defer) or on disk are also in
  /// this class, unless they are in a line.
  kUntried,
  /// The receiver is responding, but its tasks are late or it has many unanswered requests.
  kBacklog,
  /// The flow may not use the last free slots, which are reserved for responding receivers
  /// (core/sharing.h). Usually the reason is that it owes a response.
  kHeld,
  /// The receiver keeps failing, and has no recent success.
  kFailing,
  /// The host has so many requests open that it may use the reserve only for a second probe.
  kCrowded,
};
inline constexpr std::size_t kPriorityClassCount = 6;
/// What an attempt of each class costs in virtual time. Classes that all have due tasks share the
/// rate as 40 : 16 : 12 : 3 : 1 : 3, so that the prompt class gets more than half.
inline constexpr std::array<std::uint64_t, kPriorityClassCount> kClassCosts = {6,  15,  20,
                                                                               80, 240, 80};

/// A responding receiver has a backlog if its next task has been due for this long.
inline constexpr Duration kBacklogDelay = absl::Seconds(2);

/// Returns the class of a key or a host. `is_late` says whether kBacklogDelay has passed.
[[nodiscard]] inline PriorityClass ClassOfReceiver(const Responsiveness& receiver, bool is_late,
                                                   const Capacity& of_queue, Time now) {
  if (receiver.IsFailing(now)) return PriorityClass::kFailing;
  if (!receiver.IsResponding(now))
    return receiver.owes_response() ? PriorityClass::kHeld : PriorityClass::kUntried;
  if (receiver.keeps_failing()) return PriorityClass::kUntried;
  return is_late || !of_queue.HasFewUnanswered(receiver) ? PriorityClass::kBacklog
                                                         : PriorityClass::kPrompt;
}

/// Returns whether a class may use the slots that are still free (core/sharing.h). If it may not,
/// the scheduler skips the class without visiting its turns.
[[nodiscard]] inline bool IsClassOpen(const Capacities& capacities, PriorityClass priority) {
  if (priority == PriorityClass::kPrompt || priority == PriorityClass::kBacklog) return true;
  if (priority == PriorityClass::kHeld) return !capacities.is_reserve_reached();
  return priority == PriorityClass::kCrowded ? capacities.AllowSecondProbe()
                                             : capacities.AllowProbe();
}

}  // namespace sluice::core
