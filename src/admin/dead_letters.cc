// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "admin/explain/task.h"
#include "base/text.h"
#include "base/value_text.h"
#include "engine/engine.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;
using Verb = DeadLetterRequest::Verb;

// Redriven or deleted in one step.
constexpr std::size_t kLettersPerStep = 64;
// New names in a response; the counts include the others.
constexpr std::size_t kNamesReportedMax = 1000;

// --- The request ---

Status ReadInstant(const Json& json, const char* key, std::optional<Time>* out) {
  SLUICE_ASSIGN_OR_RETURN(const std::string text, OptionalText(json, key));
  if (text.empty()) return absl::OkStatus();
  Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) {
    return InvalidArgument("{}: \"{}\" is not a time such as 2030-01-31T10:00:00Z", key, text);
  }
  *out = time;
  return absl::OkStatus();
}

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

std::string TokenOf(const core::DeadLetterCursor& cursor) {
  return fmt::format("{}.{}", ToMicros(cursor.end_time), cursor.sequence);
}

Status ReadPage(const Json& json, DeadLetterRequest* request) {
  SLUICE_ASSIGN_OR_RETURN(request->selection.count_max,
                          PageSize(json, kDeadLettersPageDefault, kDeadLettersPageMax));
  SLUICE_ASSIGN_OR_RETURN(const std::string token, OptionalText(json, "page_token"));
  if (!token.empty()) {
    const std::size_t dot = std::min(token.find('.'), token.size() - 1);
    const auto micros = ParseNumber<std::int64_t>(std::string_view(token).substr(0, dot));
    const auto sequence = ParseNumber<core::Sequence>(std::string_view(token).substr(dot + 1));
    if (!micros || !sequence) {
      return InvalidArgument("page_token: \"{}\" was not issued by this server", token);
    }
    request->selection.after = core::DeadLetterCursor{FromMicros(*micros), *sequence};
  }
  SLUICE_ASSIGN_OR_RETURN(const std::string view, OptionalText(json, "view"));
  if (!view.empty() && view != "BASIC" && view != "FULL") {
    return InvalidArgument("view: \"{}\" is neither BASIC nor FULL", view);
  }
  request->is_full = view == "FULL";
  return absl::OkStatus();
}

// --- The response ---

Json LetterToJson(const QueueName& queue, const core::DeadLetter& letter, bool is_full) {
  const core::TaskBody& body = *letter.task.body;
  const core::TaskProgress& progress = letter.task.progress;
  Json attempts = Json::array();
  for (const core::PastAttempt& attempt : progress.past)
    attempts.push_back(PastAttemptToJson(attempt));
  Json json = {{"id", std::to_string(body.sequence)},
               {"name", TaskName{queue, body.task_id}.ToString()},
               {"create_time", TimeText(body.create_time)},
               {"end_time", TimeText(letter.end_time)},
               {"dispatch_count", progress.dispatch_count},
               {"response_count", progress.response_count},
               {"method", core::MethodName(body.request.method)},
               {"url", body.request.url},
               {"attempts", std::move(attempts)}};
  if (progress.last_attempt) {
    // An attempt without a response was interrupted by a crash (docs/adr/0006).
    json["last_message"] = progress.last_attempt->response_time
                               ? progress.last_attempt->status.message
                               : "the server stopped before a response arrived";
  }
  if (!is_full) return json;
  Json headers = Json::object();
  for (const core::Header& header : body.request.headers) headers[header.name] = header.value;
  json["headers"] = std::move(headers);
  json["has_token"] = !std::holds_alternative<std::monostate>(body.request.token);
  json["dispatch_deadline"] = fmt::format("{}s", absl::ToDoubleSeconds(body.dispatch_deadline));
  json["body"] = absl::Base64Escape(body.request.body);
  return json;
}

Json IdsToJson(const std::vector<core::Sequence>& sequences) {
  Json ids = Json::array();
  for (const core::Sequence sequence : sequences) ids.push_back(std::to_string(sequence));
  return ids;
}

// --- Execution ---

// A running request. Its callbacks keep it alive.
class RunningRequest : public std::enable_shared_from_this<RunningRequest> {
 public:
  RunningRequest(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                 Respond respond)
      : request_(std::move(request)),
        engine_(engine),
        worker_(worker),
        respond_(std::move(respond)) {}

  void Step() {
    engine_.Submit(Command(), [self = shared_from_this()](engine::Reply reply) {
      self->OnReply(std::move(reply));
    });
  }

 private:
  [[nodiscard]] engine::Command Command() const {
    switch (request_.verb) {
      case Verb::kList:
        return engine::ListDeadLetters{request_.queue, request_.selection};
      case Verb::kRedrive:
        return engine::RedriveDeadLetters{request_.queue, request_.selection};
      case Verb::kDelete:
        return engine::DeleteDeadLetters{request_.queue, request_.selection};
    }
    CheckFailed(__FILE__, __LINE__, "verb", "not one of the three");
  }

  // Runs on the lane: submits the next step, and leaves the rest to the worker.
  void OnReply(engine::Reply reply) {
    if (reply.ok()) {
      Add(std::get<core::DeadLetterStep>(*reply));
      if (request_.verb != Verb::kList && total_.next) {
        request_.selection.after = total_.next;
        return Step();
      }
    }
    worker_.Post([self = shared_from_this(), status = reply.status()] { self->Finish(status); });
  }

  void Add(core::DeadLetterStep& step) {
    const auto append = [](auto& to, auto& from) {
      to.insert(to.end(), std::make_move_iterator(from.begin()),
                std::make_move_iterator(from.end()));
    };
    sent_count_ += step.sent.size();
    deleted_count_ += step.deleted.size();
    append(total_.letters, step.letters);
    if (total_.sent.size() < kNamesReportedMax) append(total_.sent, step.sent);
    append(total_.not_found, step.not_found);
    append(total_.taken, step.taken);
    // Excludes dead letters of tasks that this request redrives and that fail again.
    core::Sequence& end = request_.selection.sequence_before;
    if (end == 0) end = step.sequence_end;
    total_.next = step.next;
  }

  void Finish(const Status& status) {
    if (!status.ok()) {
      const std::uint64_t done = sent_count_ + deleted_count_;
      return respond_(ErrorResponse(
          done == 0
              ? status
              : Status(status.code(),
                       fmt::format("{} dead letters were processed and the rest are unchanged: {}",
                                   done, Message(status)))));
    }
    Json json = Json::object();
    if (request_.verb == Verb::kList) {
      Json letters = Json::array();
      for (const core::DeadLetter& letter : total_.letters) {
        letters.push_back(LetterToJson(request_.queue, letter, request_.is_full));
      }
      json["dead_letters"] = std::move(letters);
      if (total_.next) json["next_page_token"] = TokenOf(*total_.next);
    } else if (request_.verb == Verb::kRedrive) {
      json["redriven"] = sent_count_;
      json["name_taken"] = IdsToJson(total_.taken);
      Json tasks = Json::array();
      for (const core::DeadLetterStep::Sent& sent : total_.sent) {
        tasks.push_back({{"id", std::to_string(sent.sequence)},
                         {"name", TaskName{request_.queue, sent.new_id}.ToString()}});
      }
      json["tasks"] = std::move(tasks);
    } else {
      json["deleted"] = deleted_count_;
    }
    if (!request_.selection.sequences.empty()) json["not_found"] = IdsToJson(total_.not_found);
    respond_(JsonResponse(200, json));
  }

  DeadLetterRequest request_;
  engine::Engine& engine_;
  env::Executor& worker_;
  const Respond respond_;
  core::DeadLetterStep total_;
  std::uint64_t sent_count_ = 0;
  std::uint64_t deleted_count_ = 0;
};

}  // namespace

StatusOr<DeadLetterRequest> ParseDeadLetterRequest(std::string_view verb, std::string_view body) {
  DeadLetterRequest request;
  if (verb == "redrive") {
    request.verb = Verb::kRedrive;
  } else if (verb == "delete") {
    request.verb = Verb::kDelete;
  } else if (verb != "list") {
    return NotFound("dead-letters:{}: list, redrive and delete exist", verb);
  }
  const bool is_list = request.verb == Verb::kList;
  SLUICE_ASSIGN_OR_RETURN(
      const Json json,
      is_list ? ParseObject(body, {"queue", "ids", "ended_from", "ended_before", "last_status",
                                   "page_size", "page_token", "view"})
              : ParseObject(body,
                            {"queue", "ids", "ended_from", "ended_before", "last_status", "all"}));
  SLUICE_ASSIGN_OR_RETURN(const std::string queue, OptionalText(json, "queue"));
  SLUICE_ASSIGN_OR_RETURN(request.queue, QueueName::Parse(queue));
  core::DeadLetterSelection& selection = request.selection;
  SLUICE_RETURN_IF_ERROR(ReadIds(json, &selection.sequences));
  SLUICE_RETURN_IF_ERROR(ReadInstant(json, "ended_from", &selection.ended_from));
  SLUICE_RETURN_IF_ERROR(ReadInstant(json, "ended_before", &selection.ended_before));
  if (json.contains("last_status")) {
    const Json& status = json["last_status"];
    if (!status.is_number_integer() || status < 0 || status > 999) {
      return InvalidArgument("last_status: {} is neither an HTTP status nor 0 for no response",
                             status.dump());
    }
    selection.last_status = status.get<std::int32_t>();
  }
  const bool has_filter = selection.ended_from || selection.ended_before || selection.last_status;
  const bool has_page = json.contains("page_size") || json.contains("page_token");
  if (!selection.sequences.empty() && (has_filter || has_page)) {
    return InvalidArgument("ids: cannot be combined with a filter or paging");
  }
  if (is_list) {
    SLUICE_RETURN_IF_ERROR(ReadPage(json, &request));
    return request;
  }
  SLUICE_ASSIGN_OR_RETURN(const bool is_all, OptionalFlag(json, "all"));
  if (is_all == (has_filter || !selection.sequences.empty())) {
    return InvalidArgument("select dead letters with exactly one of ids, a filter, or all");
  }
  selection.count_max = kLettersPerStep;
  return request;
}

void RunDeadLetters(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                    const Respond& respond) {
  std::make_shared<RunningRequest>(std::move(request), engine, worker, respond)->Step();
}

}  // namespace sluice::admin
