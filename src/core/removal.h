// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lists all the ways in which a task, a dead letter or a message leaves the server without having
// been completed. Metrics, log events and the console's overview are derived from this list, and
// the simulator checks that no work leaves in any other way.
//
// Threading: plain values that any thread may use.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/time.h"

namespace sluice::core {

/// A message counts once for each subscription that was to receive it. kTopicMessage stands for the
/// messages of a topic that has no subscription.
enum class WorkKind : std::uint8_t { kTask, kDeadLetter, kMessage, kTopicMessage };

enum class RemovalCause : std::uint8_t {
  kTaskDeleted,
  kTaskPurged,
  kTaskQueueDeleted,
  kTaskReset,
  kTaskExhausted,
  kTaskExpired,
  kDeadLetterDeleted,
  kDeadLetterPurged,
  kDeadLetterQueueDeleted,
  kDeadLetterReset,
  kDeadLetterEvicted,
  kDeadLetterExpired,
  kMessageDeleted,
  kMessageSkipped,
  kMessageFiltered,
  kMessageDetached,
  kMessageSubscriptionDeleted,
  kMessageReset,
  kMessageExpired,
  kMessageSubscriptionExpired,
  kMessageLost,
  kMessageTopicDeleted,
  kMessageNoSubscription,
};
inline constexpr std::size_t kRemovalCauseCount =
    static_cast<std::size_t>(RemovalCause::kMessageNoSubscription) + 1;
using RemovalCounts = std::array<std::uint64_t, kRemovalCauseCount>;

/// How long the console shows a loss, which is a removal that nobody requested.
inline constexpr Duration kLossMemory = absl::Hours(7 * 24);

struct RemovalDescription {
  WorkKind kind = WorkKind::kTask;
  std::string_view reason;
  /// True if a user asked for the removal, through a call or the filter of a subscription.
  bool is_requested = false;

  [[nodiscard]] std::string_view kind_name() const;
};
[[nodiscard]] RemovalDescription DescribeRemoval(RemovalCause cause);

struct Removal {
  RemovalCause cause = RemovalCause::kTaskDeleted;
  std::string resource;  // the full name of a queue, subscription or topic
  std::uint64_t count = 0;
  /// How many tasks of earlier removals are known to have been redriven. A queue counts these
  /// itself (core/tasks/state/redrive_count.h), and reports them only when it is deleted.
  std::uint64_t redriven = 0;
};

/// Collects removals. Consecutive removals with the same resource and cause become one. Others are
/// not searched for, because each filtered subscription adds one for every publish.
class Removals {
 public:
  void Add(RemovalCause cause, std::string_view resource, std::uint64_t count = 1);
  /// Adds an entry that removes nothing, and has only Removal::redriven.
  void AddRedriven(RemovalCause cause, std::string_view resource, std::uint64_t redriven);
  /// Returns the removals since the last call, in the order in which they were added.
  std::vector<Removal> Take();
  /// The sum of all counts so far, which Take does not reset.
  [[nodiscard]] std::uint64_t total() const { return total_; }

 private:
  std::vector<Removal> removals_;
  std::uint64_t total_ = 0;
};

/// The counts of one WorkKind, with which the simulator checks that no work has disappeared.
/// Together with the removals, they must satisfy the equation accepted = waiting + completed +
/// removed. `accepted` and `completed` count from the start of the process. When work is redriven
/// or forwarded to a dead letter topic, it counts as completed in the old place and as accepted in
/// the new place.
struct WorkBalance {
  std::uint64_t accepted = 0;
  std::uint64_t waiting = 0;
  std::uint64_t completed = 0;
};

}  // namespace sluice::core
