// SPDX-License-Identifier: Apache-2.0
#pragma once

// Goes through a backlog page by page, and picks the messages that a request of message_removal.h
// selects.
//
// Threading: only one thread at a time may use a selection.

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "admin/messages/message_call.h"
#include "admin/text_filter.h"
#include "core/messages/explain_types.h"
#include "engine/message_commands.h"

namespace sluice::admin {

inline constexpr std::size_t kMessageIdsMax = 1000;

class MessageSelection {
 public:
  /// Errors: INVALID_ARGUMENT.
  static StatusOr<MessageSelection> Parse(std::string_view body);

  [[nodiscard]] const SubscriptionName& subscription() const { return subscription_; }
  /// How many of the chosen messages may have been redriven from another subscription.
  [[nodiscard]] std::uint64_t maybe_redriven() const { return maybe_redriven_; }
  /// The request's fields `again` and `replaced`.
  [[nodiscard]] bool repeats() const { return repeats_; }
  [[nodiscard]] bool are_replaced() const { return are_replaced_; }
  /// Returns the command that reads the next page, or nullopt after the last page.
  [[nodiscard]] std::optional<engine::PeekMessages> NextRead() const;
  /// Returns the selected messages of the page that NextRead asked for. A message is never selected
  /// if it was published after the first page was read, so a redrive ends even if its messages fail
  /// again and return to this backlog.
  std::vector<core::BatchedMessage> Choose(const core::MessagePage& page);
  /// Returns the requested ids that are not in the backlog, as far as the pages read so far show.
  [[nodiscard]] const std::set<core::MessageId>& missing() const { return missing_; }

 private:
  [[nodiscard]] bool Selects(const core::BatchedMessage& message) const;

  SubscriptionName subscription_;
  std::optional<std::set<core::MessageId>> ids_;  // The requested ids that are still to be read.
  std::optional<SubscriptionName> source_;
  TextFilter filter_;
  std::optional<Time> published_before_;
  core::MessageId through_ = std::numeric_limits<core::MessageId>::max();
  bool is_distinct_ = false;
  std::uint64_t maybe_redriven_ = 0;
  bool repeats_ = false;
  bool are_replaced_ = false;

  core::MessageId after_ = 0;
  std::optional<core::MessageId> end_;  // The end of the topic when the first page was read.
  bool is_finished_ = false;
  std::set<core::MessageId> missing_;
};

}  // namespace sluice::admin
