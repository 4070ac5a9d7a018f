// SPDX-License-Identifier: Apache-2.0
#pragma once

// Helpers that the `messages:*` calls share for parsing requests and selecting messages.
//
// Threading: any thread may call these functions.
// Failure: the parsing functions return INVALID_ARGUMENT, with a message that says what is invalid.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "admin/text_filter.h"
#include "base/message_names.h"
#include "core/messages/batch.h"
#include "responses/requests.h"

namespace sluice::admin {

/// The maximum number of messages that one command reads or removes.
inline constexpr std::size_t kMessagesPerStep = 1000;
/// The maximum size of the messages that one command copies, unless it has only one message.
inline constexpr std::size_t kCopiedBytesPerStep = std::size_t{4} << 20;

StatusOr<core::MessageId> ParseMessageId(std::string_view text);
/// Parses the required field `subscription`.
StatusOr<SubscriptionName> ParseSubscription(const requests::SubscriptionField& field);
/// Parses the optional field `after`, which is a message id.
StatusOr<std::optional<core::MessageId>> ParseAfter(const requests::AfterMessage& field);

/// Whether the message matches the filter. It does if the filter's text occurs in the message's
/// data, in its ordering key, or in an attribute written as `KEY=VALUE`. It also matches if the
/// text equals the message's id. Earlier releases assigned short ids, and for these it is enough
/// that the text occurs in the id. The original id and the cause of a dead letter must be given in
/// full too.
[[nodiscard]] bool MessageMatches(const TextFilter& filter, const core::BatchedMessage& message);

/// Returns the subscription that a dead letter came from according to its attributes, or nullopt if
/// they name none. Do not trust the result, because any publisher can set these attributes.
[[nodiscard]] std::optional<SubscriptionName> SourceOfLetter(const core::MessageView& message);

}  // namespace sluice::admin
