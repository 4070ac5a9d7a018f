// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/search_text.h"

#include <algorithm>

#include "base/sha256.h"
#include "base/sluice_headers.h"
#include "core/tasks/flows/queue_options.h"
#include "core/tasks/lifecycle/copies.h"
#include "core/tasks/names/hashed_id.h"
#include "core/tasks/names/task_id.h"
#include "dispatch/webhook_signature.h"

namespace sluice::admin {
namespace {

/// An excerpt shows this much of the body on each side of the match.
constexpr std::size_t kExcerptMarginBytes = 40;

/// Removes the queue from a task's name, which may be `QUEUE/ID` or any end of the full name.
std::string WithoutQueue(const QueueName& queue, const std::string& text) {
  const std::string prefix = text.substr(0, text.rfind('/') + 1);
  const bool is_name = ("/" + queue.ToString() + "/tasks/").ends_with("/" + prefix) ||
                       prefix == queue.queue_id + "/";
  return is_name ? text.substr(prefix.size()) : text;
}

std::string ExcerptOf(std::string_view body, std::size_t match, std::size_t match_bytes) {
  const auto is_inside_character = [body](std::size_t at) {
    return at < body.size() && (static_cast<unsigned char>(body[at]) & 0xC0U) == 0x80U;
  };
  std::size_t begin = match - std::min(match, kExcerptMarginBytes);
  std::size_t end = std::min(body.size(), match + match_bytes + kExcerptMarginBytes);
  while (begin < match && is_inside_character(begin)) ++begin;
  while (end > match + match_bytes && is_inside_character(end)) --end;
  return fmt::format("{}{}{}", begin > 0 ? "..." : "", body.substr(begin, end - begin),
                     end < body.size() ? "..." : "");
}

}  // namespace

Status CheckSearchText(std::string_view field, std::string_view text) {
  if (text.empty()) return InvalidArgument("{}: the text to search for is empty", field);
  if (text.size() <= kSearchTextBytesMax) return {};
  return InvalidArgument("{}: the text to search for has {} bytes; the limit is {}", field,
                         text.size(), kSearchTextBytesMax);
}

std::string HashedTaskId(std::string_view text) { return Sha256Hex(text); }

SearchedParts SearchedParts::Of(const core::TaskBody& task) {
  SearchedParts parts{.task_id = task.task_id,
                      .origin_id = task.origin ? task.origin->task_id : task.task_id,
                      .origin_time = task.origin ? task.origin->create_time : task.create_time,
                      .is_named = !task.is_generated_id,
                      .url = task.request.url,
                      .body = task.request.body};
  if (const core::Header* const own = core::FindHeader(task.request.headers, kWebhookIdHeader)) {
    parts.own_webhook_id = own->value;
  }
  return parts;
}

SearchedParts SearchedParts::Of(const core::HistoryEntry& entry) {
  SearchedParts parts = entry.body == nullptr ? SearchedParts{} : Of(*entry.body);
  parts.task_id = entry.task_id;
  parts.origin_id = entry.origin ? entry.origin->task_id : entry.task_id;
  parts.origin_time = entry.origin ? entry.origin->create_time : entry.create_time;
  parts.destination = entry.destination;
  // An entry of an earlier release has its webhook-id only in its request.
  if (!entry.own_webhook_id.empty()) parts.own_webhook_id = entry.own_webhook_id;
  return parts;
}

SearchText::SearchText(const QueueName& queue, const std::string& text, bool matches_bodies)
    : queue_(queue.ToString()),
      filter_(text, /*is_loose=*/true),
      id_(WithoutQueue(queue, text)),
      hashed_id_(HashedTaskId(text)),
      matches_bodies_(matches_bodies) {}

std::optional<responses::TextMatch> SearchText::ExactMatch(const SearchedParts& task) const {
  const auto has_id = [&task](std::string_view id) {
    const auto is_or_copies = [id](std::string_view own) {
      return !id.empty() && own.starts_with(id) &&
             (own == id || core::IdBeforeMark(own) == id || core::LeadingHash(own) == id);
    };
    return is_or_copies(task.task_id) || is_or_copies(task.origin_id);
  };
  if (has_id(id_)) return responses::TextMatch{.field = "ID", .exact = true};
  if (has_id(hashed_id_)) return responses::TextMatch{.field = "HASHED_ID", .exact = true};
  if (IsWebhookIdOf(task)) return responses::TextMatch{.field = "WEBHOOK_ID", .exact = true};
  return std::nullopt;
}

std::optional<responses::TextMatch> SearchText::PartialMatch(const SearchedParts& task) const {
  // The body comes first, because its excerpt tells the reader the most.
  if (const auto match = matches_bodies_ ? filter_.Find(task.body) : std::nullopt) {
    const auto at = static_cast<std::size_t>(match->data() - task.body.data());
    return responses::TextMatch{.field = "BODY",
                                .excerpt = ExcerptOf(task.body, at, match->size())};
  }
  if (MatchesId(task)) return responses::TextMatch{.field = "NAME"};
  if (filter_.Matches(task.url) || filter_.Matches(task.destination)) {
    return responses::TextMatch{.field = "URL"};
  }
  return std::nullopt;
}

bool SearchText::MatchesId(const SearchedParts& task) const {
  std::string_view id = task.task_id;
  const std::optional<std::string_view> match = filter_.Find(id);
  if (!match || match->data() == id.data()) return match.has_value();
  const std::string_view original = core::IdBeforeMark(id);
  const bool is_copy = original.size() < id.size();
  // The id of a copy ends in a number that the server chose.
  if (is_copy) id = id.substr(0, id.rfind('-'));
  const bool is_generated = (is_copy || !task.is_named) &&
                            original.size() == core::kGeneratedIdLength &&
                            original.find_first_not_of("0123456789") == std::string_view::npos;
  id.remove_prefix(is_generated ? original.size() : core::LeadingHash(original).size());
  return filter_.Matches(id);
}

bool SearchText::IsWebhookIdOf(const SearchedParts& task) const {
  if (!task.own_webhook_id.empty()) return task.own_webhook_id == text();
  // Computing the default id costs a digest, which most searches can skip.
  return text().starts_with("msg_") &&
         dispatch::DefaultWebhookId(queue_, {std::string(task.origin_id), task.origin_time}) ==
             text();
}

}  // namespace sluice::admin
