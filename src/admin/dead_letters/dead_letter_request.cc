// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/dead_letter_request.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "admin/explain/failure.h"
#include "admin/json_response.h"
#include "base/text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;
using Verb = DeadLetterRequest::Verb;

Status ReadIds(const Json& json, std::vector<core::Sequence>* ids) {
  if (!json.contains("ids")) return absl::OkStatus();
  const Json& list = json["ids"];
  if (!list.is_array() || list.empty() || list.size() > kDeadLetterIdsMax) {
    return InvalidArgument("ids: must be a list of 1 to {} ids", kDeadLetterIdsMax);
  }
  for (const Json& item : list) {
    const auto id = item.is_string() ? ParseNumber<core::Sequence>(item.get<std::string>())
                                     : std::optional<core::Sequence>();
    if (!id) return InvalidArgument("ids: {} is not the id of a dead letter", item.dump());
    if (std::find(ids->begin(), ids->end(), *id) != ids->end()) {
      return InvalidArgument("ids: \"{}\" is given twice", *id);
    }
    ids->push_back(*id);
  }
  return absl::OkStatus();
}

Status ReadTaskIds(const Json& json, DeadLetterRequest* request) {
  if (!json.contains("tasks")) return absl::OkStatus();
  const Json& list = json["tasks"];
  if (!list.is_array() || list.empty() || list.size() > kDeadLetterIdsMax) {
    return InvalidArgument("tasks: must be a list of 1 to {} task ids", kDeadLetterIdsMax);
  }
  const std::string prefix = request->queue.ToString() + "/tasks/";
  for (const Json& item : list) {
    const std::string text = item.is_string() ? item.get<std::string>() : "";
    const StatusOr<TaskName> name =
        TaskName::Parse(text.starts_with(prefix) ? text : prefix + text);
    if (!name.ok()) {
      return InvalidArgument("tasks: {} is not the id of a task of this queue", item.dump());
    }
    request->tasks.insert(name->task_id);
  }
  return absl::OkStatus();
}

Status ReadFilters(const Json& json, DeadLetterRequest* request) {
  core::DeadLetterSelection& selection = request->selection;
  SLUICE_ASSIGN_OR_RETURN(selection.ended_from, OptionalTime(json, "ended_from"));
  SLUICE_ASSIGN_OR_RETURN(selection.ended_before, OptionalTime(json, "ended_before"));
  if (json.contains("last_status")) {
    const Json& status = json["last_status"];
    if (!status.is_number_integer() || status < 0 || status > 999) {
      return InvalidArgument("last_status: {} is neither an HTTP status nor 0 for no response",
                             status.dump());
    }
    selection.last_status = status.get<std::int32_t>();
  }
  SLUICE_ASSIGN_OR_RETURN(selection.key, OptionalText(json, "key"));
  SLUICE_RETURN_IF_ERROR(ReadTaskIds(json, request));
  SLUICE_ASSIGN_OR_RETURN(std::string filter, OptionalText(json, "filter"));
  request->filter = TextFilter(std::move(filter));
  SLUICE_ASSIGN_OR_RETURN(request->cause, OptionalText(json, "cause"));
  const std::string& cause = request->cause;
  const bool is_key = cause.size() == kCauseKeyDigits &&
                      cause.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (cause.empty() || is_key) return absl::OkStatus();
  return InvalidArgument("cause: \"{}\" is not the key of a group, which has {} hexadecimal digits",
                         cause, kCauseKeyDigits);
}

Status ReadPage(const Json& json, DeadLetterRequest* request) {
  SLUICE_ASSIGN_OR_RETURN(request->selection.count_max,
                          PageSize(json, kDeadLettersPageDefault, kDeadLettersPageMax));
  SLUICE_ASSIGN_OR_RETURN(const std::string token, OptionalText(json, "page_token"));
  if (!token.empty()) {
    SLUICE_ASSIGN_OR_RETURN(request->selection.after, ParseDeadLetterCursor(token));
  }
  SLUICE_ASSIGN_OR_RETURN(const std::string view, OptionalText(json, "view"));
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

StatusOr<Json> ParseLetterMembers(Verb verb, std::string_view body) {
  if (verb == Verb::kGroups) {
    return ParseObject(
        body, {"queue", "ended_from", "ended_before", "last_status", "tasks", "filter", "cause"});
  }
  if (verb == Verb::kList) {
    return ParseObject(body, {"queue", "ids", "ended_from", "ended_before", "last_status", "tasks",
                              "filter", "cause", "key", "page_size", "page_token", "view"});
  }
  return ParseObject(body, {"queue", "ids", "ended_from", "ended_before", "last_status", "tasks",
                            "filter", "cause", "all"});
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

bool DeadLetterRequest::Selects(const core::DeadLetter& letter) const {
  return (tasks.empty() || tasks.contains(letter.task.body->task_id)) &&
         (cause.empty() || FailureOf(letter).CauseKey(responses) == cause) &&
         LetterHasText(letter, filter, responses);
}

StatusOr<DeadLetterRequest> ParseDeadLetterRequest(std::string_view verb, std::string_view body) {
  DeadLetterRequest request;
  SLUICE_ASSIGN_OR_RETURN(request.verb, ParseLetterVerb(verb));
  SLUICE_ASSIGN_OR_RETURN(const Json json, ParseLetterMembers(request.verb, body));
  SLUICE_ASSIGN_OR_RETURN(const std::string queue, OptionalText(json, "queue"));
  SLUICE_ASSIGN_OR_RETURN(request.queue, QueueName::Parse(queue));
  core::DeadLetterSelection& selection = request.selection;
  SLUICE_RETURN_IF_ERROR(ReadIds(json, &selection.sequences));
  SLUICE_RETURN_IF_ERROR(ReadFilters(json, &request));
  const bool has_filter = selection.ended_from || selection.ended_before || selection.last_status ||
                          !selection.key.empty() || request.selects_by_content();
  const bool has_page = json.contains("page_size") || json.contains("page_token");
  if (!selection.sequences.empty() && (has_filter || has_page)) {
    return InvalidArgument("ids: cannot be combined with a filter or paging");
  }
  if (request.verb == Verb::kGroups) return request;
  if (request.verb == Verb::kList) {
    SLUICE_RETURN_IF_ERROR(ReadPage(json, &request));
    return request;
  }
  SLUICE_ASSIGN_OR_RETURN(const bool is_all, OptionalFlag(json, "all"));
  if (is_all == (has_filter || !selection.sequences.empty())) {
    return InvalidArgument("select dead letters with exactly one of ids, a filter, or all");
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
