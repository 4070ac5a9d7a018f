// SPDX-License-Identifier: Apache-2.0
#pragma once

// The attributes by which dead letters name their origin and the cause of their failure.
//
// Pure functions; any thread.

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/message_names.h"
#include "sluice/time.h"

namespace sluice {

/// Begins the names of all of them.
inline constexpr std::string_view kDeadLetterAttributePrefix = "CloudPubSubDeadLetterSource";
/// The id and the project of the subscription.
inline constexpr std::string_view kDeadLetterSubscriptionAttribute =
    "CloudPubSubDeadLetterSourceSubscription";
inline constexpr std::string_view kDeadLetterProjectAttribute =
    "CloudPubSubDeadLetterSourceSubscriptionProject";
/// The id that the message had in the subscription's topic. Google's service does not write it.
inline constexpr std::string_view kDeadLetterMessageIdAttribute =
    "CloudPubSubDeadLetterSourceMessageId";
/// The last failure, such as `HTTP 500`. Google's service writes it only for failed exports.
inline constexpr std::string_view kDeadLetterCauseAttribute =
    "CloudPubSubDeadLetterSourceDeliveryErrorMessage";

/// Names the first original of a redriven message, or of a dead letter of a dead letter, so that an
/// erasure finds the copy after all records in between are gone. It lacks the prefix, so later dead
/// letters inherit it. The server drops it from published messages, except from dead letters.
inline constexpr std::string_view kOriginalMessageAttribute = "SluiceOriginalMessage";
/// Separates the full name of the topic from the id in the value of that attribute.
inline constexpr std::string_view kOriginalMessageInfix = "/messages/";

/// The failure, in a dead letter that our consumer has published. It lacks the prefix.
inline constexpr std::string_view kDeadLetterReasonAttribute = "dead-letter-reason";
/// The failure, in a dead letter that one of our sinks has published.
inline constexpr std::string_view kDeadLetterErrorAttribute = "dlq-error";

/// Returns the names and values of the attributes that Google's service adds to every dead letter.
[[nodiscard]] inline std::array<std::pair<std::string_view, std::string>, 4> DeadLetterAttributes(
    const SubscriptionName& source, Time publish_time, std::int32_t attempts) {
  return {{{"CloudPubSubDeadLetterSourceDeliveryCount", fmt::format("{}", attempts)},
           {kDeadLetterSubscriptionAttribute, source.id},
           {kDeadLetterProjectAttribute, source.project},
           // RFC 3339 with milliseconds and an offset.
           {"CloudPubSubDeadLetterSourceTopicPublishTime",
            absl::FormatTime("%Y-%m-%d%ET%H:%M:%E3S%Ez", publish_time, absl::UTCTimeZone())}}};
}

}  // namespace sluice
