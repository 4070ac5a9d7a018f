// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/dead_letter_request.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "admin/explain/failure.h"
#include "admin/explain/task.h"
#include "admin/json_response.h"
#include "base/json_codec.h"
#include "base/text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;
using Verb = DeadLetterRequest::Verb;

Status ReadIds(const requests::UncheckedValue& field, std::vector<core::Sequence>* ids) {
  if (!field.is_set()) return absl::OkStatus();
  const Json& list = field.json;
  if (!list.is_array() || list.empty() || list.size() > kDeadLetterIdsMax) {
    return InvalidArgument("ids: must be a list of 1 to {} ids", kDeadLetterIdsMax);
  }
  for (const Json& item : list) {
    const auto id = item.is_string() ? ParseNumber<core::Sequence>(item.get<std::string>())
                                     : std::optional<core::Sequence>();
    if (!id) return InvalidArgument("ids: {} is not the id of a dead letter", SerializeJson(item));
    if (std::find(ids->begin(), ids->end(), *id) != ids->end()) {
      return InvalidArgument("ids: \"{}\" is given twice", *id);
    }
    ids->push_back(*id);
  }
  return absl::OkStatus();
}

Status ReadTaskIds(const requests::UncheckedValue& field, DeadLetterRequest* request) {
  if (!field.is_set()) return absl::OkStatus();
  const Json& list = field.json;
  if (!list.is_array() || list.empty() || list.size() > kDeadLetterIdsMax) {
    return InvalidArgument("tasks: must be a list of 1 to {} task ids", kDeadLetterIdsMax);
  }
  const std::string prefix = request->queue.ToString() + "/tasks/";
  for (const Json& item : list) {
    const std::string text = item.is_string() ? item.get<std::string>() : "";
    const StatusOr<TaskName> name =
        TaskName::Parse(text.starts_with(prefix) ? text : prefix + text);
    if (!name.ok()) {
      return InvalidArgument("tasks: {} is not the id of a task of this queue",
                             SerializeJson(item));
    }
    request->tasks.insert(name->task_id);
    request->selection.task_ids.push_back(name->task_id);
  }
  return absl::OkStatus();
}

/// Reads the queue and the filters that all verbs have.
template <typename Fields>
Status ReadFilters(const Fields& fields, DeadLetterRequest* request) {
  SLUICE_ASSIGN_OR_RETURN(request->queue, QueueName::Parse(fields.queue));
  core::DeadLetterSelection& selection = request->selection;
  SLUICE_ASSIGN_OR_RETURN(selection.ended_from, OptionalTime("ended_from", fields.ended_from));
  SLUICE_ASSIGN_OR_RETURN(selection.ended_before,
                          OptionalTime("ended_before", fields.ended_before));
  if (fields.last_status.is_set()) {
    const Json& status = fields.last_status.json;
    if (!status.is_number_integer() || status < 0 || status > 999) {
      return InvalidArgument("last_status: {} is neither an HTTP status nor 0 for no response",
                             SerializeJson(status));
    }
    selection.last_status = status.get<std::int32_t>();
  }
  selection.key = fields.key.value_or("");
  SLUICE_RETURN_IF_ERROR(ReadTaskIds(fields.tasks, request));
  request->filter = TextFilter::Of(fields);
  request->cause = fields.cause.value_or("");
  const std::string& cause = request->cause;
  const bool is_key = cause.size() == kCauseKeyDigits &&
                      cause.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (cause.empty() || is_key) return absl::OkStatus();
  return InvalidArgument("cause: \"{}\" is not the key of a group, which has {} hexadecimal digits",
                         cause, kCauseKeyDigits);
}

Status ReadPage(const requests::ListDeadLetters& fields, DeadLetterRequest* request) {
  SLUICE_ASSIGN_OR_RETURN(request->selection.count_max,
                          PageSize(fields.page_size, kDeadLettersPageDefault, kDeadLettersPageMax));
  const std::string token = fields.page_token.value_or("");
  if (!token.empty()) {
    SLUICE_ASSIGN_OR_RETURN(request->selection.after, ParseDeadLetterCursor(token));
  }
  const std::string view = fields.view.value_or("");
  if (!view.empty() && view != "BASIC" && view != "FULL") {
    return InvalidArgument("view: \"{}\" is neither BASIC nor FULL", view);
  }
  request->is_full = view == "FULL";
  return absl::OkStatus();
}

StatusOr<Verb> ParseLetterVerb(std::string_view verb) {
  if (verb == "list") return Verb::kList;
  if (verb == "groups") return Verb::kGroups;
  if (verb == "redrive") return Verb::kRedrive;
  if (verb == "delete") return Verb::kDelete;
  return NotFound("dead-letters:{}: list, groups, redrive and delete exist", verb);
}

bool HasLetterFilter(const DeadLetterRequest& request) {
  const core::DeadLetterSelection& selection = request.selection;
  return selection.ended_from || selection.ended_before || selection.last_status ||
         !selection.key.empty() || request.selects_by_content();
}

Status CheckIdsAreAlone(const DeadLetterRequest& request, bool has_page) {
  if (request.selection.sequences.empty() || !(HasLetterFilter(request) || has_page)) return {};
  return InvalidArgument("ids: cannot be combined with a filter or paging");
}

Status ReadThrough(std::string_view token, DeadLetterRequest* request) {
  const std::size_t mark = token.rfind('_');
  const auto sequence_max = ParseNumber<core::Sequence>(token.substr(mark + 1));
  const StatusOr<core::DeadLetterCursor> last = mark == std::string_view::npos || mark == 0
                                                    ? absl::InvalidArgumentError("")
                                                    : ParseDeadLetterCursor(token.substr(0, mark));
  if (!last.ok() || !sequence_max)
    return InvalidArgument("through: \"{}\" was not issued by dead-letters:groups", token);
  request->through = {*last, *sequence_max};
  // So that the engine reads no further.
  std::optional<Time>& before = request->selection.ended_before;
  before =
      std::min(before.value_or(absl::InfiniteFuture()), last->end_time + absl::Microseconds(1));
  return {};
}

Status ParseLetterListing(std::string_view body, DeadLetterRequest* request) {
  requests::ListDeadLetters fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_RETURN_IF_ERROR(ReadFilters(fields, request));
  SLUICE_RETURN_IF_ERROR(ReadIds(fields.ids, &request->selection.sequences));
  SLUICE_RETURN_IF_ERROR(
      CheckIdsAreAlone(*request, fields.page_size.is_set() || fields.page_token));
  request->allows_partial = fields.allow_partial.value_or(false);
  return ReadPage(fields, request);
}

Status ParseLetterGrouping(std::string_view body, DeadLetterRequest* request) {
  requests::GroupDeadLetters fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  request->allows_partial = fields.allow_partial.value_or(false);
  return ReadFilters(fields, request);
}

Status ParseLetterChange(std::string_view body, DeadLetterRequest* request) {
  requests::ChangeDeadLetters fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_RETURN_IF_ERROR(ReadFilters(fields, request));
  SLUICE_RETURN_IF_ERROR(ReadIds(fields.ids, &request->selection.sequences));
  if (fields.through) SLUICE_RETURN_IF_ERROR(ReadThrough(*fields.through, request));
  if (fields.replaced && request->verb != Verb::kDelete)
    return InvalidArgument("replaced: only dead-letters:delete accepts it");
  SLUICE_ASSIGN_OR_RETURN(request->edit, RequestEdit::Parse(fields));
  if (request->edit &&
      (request->verb != Verb::kRedrive || request->selection.sequences.size() != 1)) {
    return InvalidArgument(
        "only a redrive of exactly one dead letter, named by its id, can change the URL, the "
        "method, the headers or the body");
  }
  request->selection.are_replaced = fields.replaced.value_or(false);
  SLUICE_RETURN_IF_ERROR(CheckIdsAreAlone(*request, /*has_page=*/false));
  if (fields.all.value_or(false) == (HasLetterFilter(*request) || fields.ids.is_set())) {
    return InvalidArgument("select dead letters with exactly one of ids, a filter, or all");
  }
  return {};
}

bool LetterHasText(const core::DeadLetter& letter, const TextFilter& filter,
                   ResponseAccess responses) {
  const core::TaskBody& body = *letter.task.body;
  const core::TaskProgress& progress = letter.task.progress;
  if (filter.Matches(body.task_id) || filter.Matches(body.request.url) ||
      filter.Matches(body.request.body) || filter.Matches(FailureOf(letter).Describe(responses)) ||
      (progress.last_attempt && filter.Matches(progress.last_attempt->status.message))) {
    return true;
  }
  if (filter.is_loose() &&
      (filter.Matches(letter.key) || filter.Matches(OwnWebhookIdOf(body).value_or("")))) {
    return true;
  }
  if (responses == ResponseAccess::kDenied) return false;
  core::SharedResponse previous;
  for (const core::PastAttempt& attempt : progress.past) {
    if (attempt.response == nullptr || core::AreEqual(attempt.response, previous)) continue;
    previous = attempt.response;
    if (filter.Matches(previous->body) || filter.Matches(previous->location)) return true;
  }
  return false;
}

}  // namespace

void ReadLetters::Add(const core::DeadLetter& letter) {
  last = {letter.end_time, letter.task.body->sequence};
  sequence_max = std::max(sequence_max, last.sequence);
}

bool ReadLetters::Contains(const core::DeadLetter& letter) const {
  const core::Sequence sequence = letter.task.body->sequence;
  return sequence <= sequence_max && std::pair(ToMicros(letter.end_time), sequence) <=
                                         std::pair(ToMicros(last.end_time), last.sequence);
}

std::string ReadLetters::ToToken() const {
  return fmt::format("{}_{}", PageTokenOf(last), sequence_max);
}

bool DeadLetterRequest::Selects(const core::DeadLetter& letter) const {
  return (!through || through->Contains(letter)) &&
         (tasks.empty() || tasks.contains(letter.task.body->task_id)) &&
         (cause.empty() || FailureOf(letter).CauseKey(responses) == cause) &&
         LetterHasText(letter, filter, responses);
}

StatusOr<DeadLetterRequest> ParseDeadLetterRequest(std::string_view verb, std::string_view body) {
  DeadLetterRequest request;
  SLUICE_ASSIGN_OR_RETURN(request.verb, ParseLetterVerb(verb));
  if (request.verb == Verb::kList) {
    SLUICE_RETURN_IF_ERROR(ParseLetterListing(body, &request));
  } else if (request.verb == Verb::kGroups) {
    SLUICE_RETURN_IF_ERROR(ParseLetterGrouping(body, &request));
  } else {
    SLUICE_RETURN_IF_ERROR(ParseLetterChange(body, &request));
  }
  return request;
}

std::string PageTokenOf(const core::DeadLetterCursor& cursor) {
  return fmt::format("{}.{}", ToMicros(cursor.end_time), cursor.sequence);
}

StatusOr<core::DeadLetterCursor> ParseDeadLetterCursor(std::string_view token) {
  const std::size_t dot = std::min(token.find('.'), token.size() - 1);
  const auto micros = ParseNumber<std::int64_t>(token.substr(0, dot));
  const auto sequence = ParseNumber<core::Sequence>(token.substr(dot + 1));
  if (micros && sequence) return core::DeadLetterCursor{FromMicros(*micros), *sequence};
  return InvalidArgument("page_token: \"{}\" was not issued by this server", token);
}

}  // namespace sluice::admin
