// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads of messages from the log, for the reader pool. The store has their locations. Messages
// whose location is not in the store yet are in the message cache, and the lane combines both.
//
// Threading: runs on a thread of the reader pool and uses only store and log.
// Failure: a store that cannot be read ends the process. An error of the log is returned.

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "core/messages/effects.h"
#include "engine/records/frame.h"
#include "log/log.h"
#include "store/store.h"

namespace sluice::engine {

/// Finds when messages were published, to within some milliseconds.
struct FindPublishTimes {
  std::uint64_t id = 0;  // chosen by the lane
  struct Message {
    core::Incarnation topic = 0;
    core::MessageSequence sequence = 0;
  };
  std::vector<Message> messages;
};

using MessageRead = std::variant<core::LoadMessages, core::FindByTime, FindPublishTimes>;

/// Messages that cannot be read from the log, because it is damaged or a file cannot be opened.
/// Subscriptions that need them wait, and after damage their calls fail. `is_lost`: they were in a
/// part of the log whose loss the operator accepted, and subscriptions continue after them.
struct UnreadableMessages {
  core::Incarnation topic = 0;
  core::MessageId first = 0;
  Status reason;
  bool is_lost = false;
};

/// Whether a read of the log that failed in this way would fail again.
[[nodiscard]] inline bool IsDamage(const Status& failure) {
  return absl::IsDataLoss(failure) || absl::IsNotFound(failure) || absl::IsOutOfRange(failure);
}

struct MessagesFound {
  Status failure;  // LoadMessages, FindByTime: why the first message cannot be read
  /// LoadMessages: without messages that were deleted in the meantime.
  std::vector<core::MessageBatch> batches;
  /// LoadMessages, FindByTime: the first matching message that the store has a location of.
  std::optional<core::MessageSequence> first;
  std::vector<std::optional<Time>> times;  // FindPublishTimes; nothing: deleted
};

/// Errors: NOT_FOUND when the log segment was deleted; DATA_LOSS.
StatusOr<std::vector<core::MessageBatch>> ReadBatches(const log::Log& log,
                                                      const LogLocation& location);

MessagesFound RunMessageRead(const store::Store& store, const log::Log& log,
                             const MessageRead& read);

}  // namespace sluice::engine
