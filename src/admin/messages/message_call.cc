// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_call.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "admin/json_response.h"
#include "base/dead_letter_attributes.h"
#include "base/text.h"

namespace sluice::admin {

StatusOr<core::MessageId> ParseMessageId(std::string_view text) {
  const auto id = ParseNumber<core::MessageId>(text);
  if (!id) return InvalidArgument("\"{}\" is not a message id, which is a decimal number", text);
  return *id;
}

StatusOr<SubscriptionName> ParseSubscription(const requests::SubscriptionField& field) {
  if (!field.json.is_string()) return InvalidArgument("subscription: is required, as a string");
  return SubscriptionName::Parse(TextOrEmpty(field));
}

StatusOr<std::optional<core::MessageId>> ParseAfter(const requests::AfterMessage& field) {
  if (!field) return std::optional<core::MessageId>();
  SLUICE_ASSIGN_OR_RETURN(const core::MessageId id, ParseMessageId(*field));
  return std::optional(id);
}

// A short number occurs in most ids of 19 digits, so a search has to name the whole id. The short
// ids of earlier releases are still found by any part.
static bool MatchesMessageId(const TextFilter& filter, const core::BatchedMessage& message) {
  const std::string id = fmt::to_string(message.id);
  return message.id == message.sequence ? filter.Matches(id) : filter.text() == id;
}

// Every dead letter has the same added attributes, among them an original id and a cause. If a part
// of their names or of those two values were enough, a search for "delivery", "error" or a short
// number would select all dead letters, perhaps in order to delete them.
static bool MatchesAttribute(const TextFilter& filter, std::string_view key,
                             std::string_view value) {
  const std::string pair = fmt::format("{}={}", key, value);
  if (key == kOriginalMessageAttribute) {
    value.remove_prefix(value.rfind('/') + 1);  // leaves the id
  } else if (key != kDeadLetterMessageIdAttribute && key != kDeadLetterCauseAttribute) {
    const bool is_added =
        key.starts_with(kDeadLetterAttributePrefix) || key == kDeadLetterReasonAttribute;
    const bool searches_name = !is_added || filter.text().find('=') != std::string::npos ||
                               absl::EqualsIgnoreCase(filter.text(), {key.data(), key.size()});
    return filter.Matches(searches_name ? std::string_view(pair) : value);
  }
  return absl::EqualsIgnoreCase(filter.text(), pair) ||
         absl::EqualsIgnoreCase(filter.text(), {value.data(), value.size()});
}

// Whether the whole text is a list of the message's attributes, as people type or copy it: each
// name with "=" or ":" and its whole value, and spaces or commas between them.
static bool IsListOfAttributes(std::string_view text, const core::MessageView& message) {
  const auto skip = [](std::string_view rest, std::string_view characters) {
    return rest.substr(std::min(rest.find_first_not_of(characters), rest.size()));
  };
  const auto take = [](std::string_view* rest, std::string_view word) {
    if (!absl::StartsWithIgnoreCase({rest->data(), rest->size()}, {word.data(), word.size()}))
      return false;
    rest->remove_prefix(word.size());
    return true;
  };
  if (text.find_first_of("=:") == std::string_view::npos) return false;
  constexpr std::string_view kBetween = " ,\t\r\n";
  for (text = skip(text, kBetween); !text.empty();) {
    std::string_view shortest = text;
    message.ForEachAttribute([&](std::string_view key, std::string_view value) {
      std::string_view rest = text;
      if (!take(&rest, key)) return;
      rest = skip(rest, " ");
      if (!take(&rest, "=") && !take(&rest, ":")) return;
      if (!value.empty()) rest = skip(rest, " ");
      if (!take(&rest, value) || !(rest.empty() || kBetween.contains(rest.front()))) return;
      if (rest.size() < shortest.size()) shortest = rest;
    });
    if (shortest.size() == text.size()) return false;
    text = skip(shortest, kBetween);
  }
  return true;
}

bool MessageMatches(const TextFilter& filter, const core::BatchedMessage& message) {
  const core::MessageView view = message.view();
  bool is_found = filter.Matches(view.ordering_key()) || MatchesMessageId(filter, message) ||
                  filter.Matches(view.data());
  view.ForEachAttribute([&](std::string_view key, std::string_view value) {
    is_found = is_found || MatchesAttribute(filter, key, value);
  });
  return is_found || (filter.is_loose() && IsListOfAttributes(filter.text(), view));
}

std::optional<SubscriptionName> SourceOfLetter(const core::MessageView& message) {
  const auto project = message.FindAttribute(kDeadLetterProjectAttribute);
  const auto id = message.FindAttribute(kDeadLetterSubscriptionAttribute);
  if (!project || !id) return std::nullopt;
  StatusOr<SubscriptionName> name =
      SubscriptionName::Parse(fmt::format("projects/{}/subscriptions/{}", *project, *id));
  if (!name.ok()) return std::nullopt;
  return *std::move(name);
}

}  // namespace sluice::admin
