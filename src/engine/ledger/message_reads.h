// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads messages from the log, at the locations that the store has recorded. The store does not
// have the locations of the newest messages yet, so the lane takes those messages from the message
// cache.
//
// Threading: the reads run on a thread of the reader pool, and use only the store and the log.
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

/// Reports messages that cannot be read, because the log is damaged or a file cannot be opened.
/// Subscriptions that need these messages wait for them. If the cause is damage, the calls of these
/// subscriptions fail.
struct UnreadableMessages {
  core::Incarnation topic = 0;
  core::MessageId first = 0;
  Status reason;
  /// Whether the messages were in a part of the log whose loss the operator has accepted. In that
  /// case, subscriptions skip the messages and continue.
  bool is_lost = false;
};

/// Whether this error from reading the log is permanent, so that a retry would fail too.
[[nodiscard]] inline bool IsDamage(const Status& failure) {
  return absl::IsDataLoss(failure) || absl::IsNotFound(failure) || absl::IsOutOfRange(failure);
}

struct MessagesFound {
  /// For LoadMessages and FindByTime, the reason why the first message cannot be read.
  Status failure;
  /// For LoadMessages, the messages that were read. Messages that were deleted meanwhile are
  /// missing.
  std::vector<core::MessageBatch> batches;
  /// For LoadMessages and FindByTime, the first matching message whose location is in the store.
  std::optional<core::MessageSequence> first;
  /// For FindPublishTimes, the publish time of each message, or nothing if it was deleted.
  std::vector<std::optional<Time>> times;
};

/// Reads and decodes the messages at `location`.
/// Errors: NOT_FOUND if the log segment was deleted, and DATA_LOSS if the bytes are damaged.
StatusOr<std::vector<core::MessageBatch>> ReadBatches(const log::Log& log,
                                                      const LogLocation& location);

MessagesFound RunMessageRead(const store::Store& store, const log::Log& log,
                             const MessageRead& read);

}  // namespace sluice::engine
