// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of a backlog that `messages:redrive` or `messages:delete` names, page by page.
//
// Threading: one thread at a time.

#include <cstddef>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "admin/message_call.h"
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
  /// The command for the next page; nothing after the last.
  [[nodiscard]] std::optional<engine::PeekMessages> NextRead() const;
  /// Returns the selected messages of the page that NextRead asked for. Messages published after
  /// the first page are never selected, so a redrive ends even if its messages fail again.
  std::vector<core::BatchedMessage> Choose(const core::MessagePage& page);
  /// The ids of the request that the pages so far have passed without having them.
  [[nodiscard]] const std::set<core::MessageId>& missing() const { return missing_; }

 private:
  [[nodiscard]] bool Selects(const core::BatchedMessage& message) const;

  SubscriptionName subscription_;
  std::optional<std::set<core::MessageId>> ids_;  // that are still to be read
  std::optional<SubscriptionName> source_;
  TextFilter filter_;

  core::MessageId after_ = 0;
  std::optional<core::MessageId> end_;  // of the topic, at the first page
  bool is_finished_ = false;
  std::set<core::MessageId> missing_;
};

}  // namespace sluice::admin
