// SPDX-License-Identifier: Apache-2.0
#include "admin/http_api.h"

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <variant>

#include "admin/cluster_api.h"
#include "admin/dead_letters.h"
#include "admin/delivery_guard.h"
#include "admin/explain/queue.h"
#include "admin/explain/task.h"
#include "admin/faults/injector.h"
#include "admin/faults/queue_faults.h"
#include "admin/json_response.h"
#include "admin/task_list.h"
#include "admin/virtual_time.h"
#include "base/http_headers.h"
#include "base/text.h"
#include "sluice/env/clock.h"
#include "telemetry/history.h"
#include "telemetry/logging.h"

namespace sluice::admin {
namespace {

using front::net::HttpResponder;
using front::net::HttpResponse;
using Json = nlohmann::json;

constexpr std::string_view kExplainPrefix = "/admin/v1/explain/";
constexpr std::string_view kFaultsPath = "/admin/v1/faults";
constexpr std::string_view kFaultPrefix = "/admin/v1/faults/";
constexpr std::string_view kQueueFaultPrefix = "/admin/v1/faults:";
constexpr std::string_view kTimePath = "/admin/v1/time";
constexpr std::string_view kAdvancePath = "/admin/v1/time:advance";
constexpr std::string_view kBackupPath = "/admin/v1/backup";
constexpr std::string_view kDeadLettersPrefix = "/admin/v1/dead-letters:";
constexpr std::string_view kPeekPath = "/admin/v1/messages:peek";
constexpr std::string_view kOverviewPath = "/admin/v1/overview";
constexpr std::string_view kTaskListPath = "/admin/v1/tasks:list";
constexpr std::string_view kHistoryPath = "/admin/v1/history";

HttpResponse WrongMethod(const front::net::HttpRequest& request, std::string_view allowed) {
  HttpResponse response = ErrorResponse(
      405, "UNIMPLEMENTED",
      fmt::format("{} {}: this path takes {} only", request.method, request.path, allowed));
  response.headers.push_back({"Allow", std::string(allowed)});
  return response;
}

bool IsRead(const front::net::HttpRequest& request) {
  return request.method == "GET" || request.method == "HEAD";
}

/// The error for a POST that is not JSON or is too large.
std::optional<HttpResponse> CheckBody(const front::net::HttpRequest& request) {
  const std::string* type = request.FindHeader("Content-Type");
  if (type == nullptr || !IsMediaType(*type, "application/json")) {
    return ErrorResponse(415, "INVALID_ARGUMENT",
                         "send JSON, with the header Content-Type: application/json");
  }
  if (request.body.size() > kAdminBodyBytesMax) {
    return ErrorResponse(413, "INVALID_ARGUMENT",
                         fmt::format("the request body has {} bytes; at most {} are taken",
                                     request.body.size(), kAdminBodyBytesMax));
  }
  return std::nullopt;
}

bool IsLoopbackPeer(std::string_view peer) {
  return peer.starts_with("127.") || peer.starts_with("[::1]") || peer.starts_with("[::ffff:127.");
}

HttpResponse MetricsResponse(telemetry::MetricsInput input) {
  HttpResponse response;
  response.content_type = std::string(kMetricsContentType);
  response.body = RenderMetrics(std::move(input));
  return response;
}

Status FaultsAreOff() {
  return Status(absl::StatusCode::kPermissionDenied,
                "fault injection is off; start the server with --enable-fault-injection");
}

}  // namespace

bool HttpApi::IsAboutNode(std::string_view path) {
  return path == "/healthz" || path == "/metrics" || path == kBackupPath;
}

void HttpApi::Handle(Request request, HttpResponder responder) {
  if (std::optional<Response> response = RespondAtOnce(request)) {
    if (parts_.log != nullptr) {
      parts_.log->Debug("admin_call", {{"method", request.method},
                                       {"path", request.path},
                                       {"peer", request.peer},
                                       {"status", response->status}});
    }
    responder.Send(*std::move(response));
  } else if (request.path == "/metrics") {
    Metrics(std::move(responder));
  } else if (request.path == kBackupPath) {
    Backup(request, std::move(responder));
  } else if (request.path.starts_with(kDeadLettersPrefix)) {
    DeadLetters(request, std::move(responder));
  } else if (request.path.starts_with(kQueueFaultPrefix)) {
    FaultOfQueue(request, std::move(responder));
  } else if (request.path.starts_with(kClusterPath)) {
    Cluster(request, std::move(responder));
  } else if (request.path == kPeekPath) {
    Peek(request, std::move(responder));
  } else if (request.path == kOverviewPath || request.path == kTaskListPath) {
    List(request, std::move(responder));
  } else {
    Explain(std::string_view(request.path).substr(kExplainPrefix.size()), std::move(responder));
  }
}

std::optional<HttpApi::Response> HttpApi::RespondAtOnce(const Request& request) {
  if (auto denial = DenyDelivery(request, parts_.outbound_policy)) return denial;
  const std::string_view path = request.path;
  const bool is_question = path == kBackupPath || path == kPeekPath || path == kOverviewPath ||
                           path == kTaskListPath || path == kHandOverPath ||
                           path == kRaiseFormatPath || path.starts_with(kDeadLettersPrefix) ||
                           path.starts_with(kQueueFaultPrefix);
  const bool is_for_later =
      is_question || path == "/metrics" || path == kClusterPath || path.starts_with(kExplainPrefix);
  if (path == "/healthz") return IsRead(request) ? Health() : WrongMethod(request, "GET");
  if (phase_ != Phase::kReady && (is_for_later || path.starts_with("/admin/"))) return Health();
  if (is_question) {
    if (request.method != "POST") return WrongMethod(request, "POST");
    return CheckBody(request);
  }
  if (is_for_later) {
    if (!IsRead(request)) return WrongMethod(request, "GET");
    return std::nullopt;
  }
  if (path == kHistoryPath && parts_.history != nullptr) {
    if (!IsRead(request)) return WrongMethod(request, "GET");
    return JsonResponse(200, parts_.history->ToJson());
  }
  if (path == kTimePath) {
    if (!IsRead(request)) return WrongMethod(request, "GET");
    return ShowTime(*parts_.clock, parts_.virtual_clock != nullptr);
  }
  if (path == kAdvancePath) {
    if (request.method != "POST") return WrongMethod(request, "POST");
    if (auto refusal = CheckBody(request)) return refusal;
    return AdvanceTime(parts_.virtual_clock, request.body);
  }
  if (path == kFaultsPath) return Faults(request);
  if (path.starts_with(kFaultPrefix)) {
    return FaultById(request, path.substr(kFaultPrefix.size()));
  }
  return ErrorResponse(NotFound("{} {}: there is nothing at this path", request.method, path));
}

Status HttpApi::CheckNodeReady() const {
  return parts_.cluster == nullptr ? Status() : parts_.cluster->CheckReady();
}

HttpApi::Response HttpApi::Health() const {
  switch (phase_.load()) {
    case Phase::kReady:
      if (const Status status = CheckNodeReady(); !status.ok()) return ErrorResponse(status);
      if (!is_space_low_) return JsonResponse(200, {{"status", "ready"}});
      return ErrorResponse(
          Unavailable("the disk of the data directory is nearly full: new work is refused until "
                      "space is free; acknowledgements, deletes and deliveries go on"));
    case Phase::kStarting:
      return ErrorResponse(Unavailable("the server is starting"));
    case Phase::kStopping:
      return ErrorResponse(Unavailable("the server is stopping"));
  }
  return ErrorResponse(Internal("unknown phase"));
}

HttpApi::Response HttpApi::Faults(const Request& request) {
  const bool is_add = request.method == "POST";
  if (!is_add && !IsRead(request) && request.method != "DELETE") {
    return WrongMethod(request, "GET, POST, DELETE");
  }
  if (parts_.faults == nullptr) return ErrorResponse(FaultsAreOff());
  if (request.method == "DELETE") {
    return JsonResponse(200, {{"removed", parts_.faults->RemoveAll()}});
  }
  if (!is_add) {
    Json rules = Json::array();
    for (const FaultRule& rule : parts_.faults->List()) rules.push_back(FaultRuleToJson(rule));
    return JsonResponse(
        200, {{"faults", std::move(rules)}, {"calls_held", parts_.faults->held_count()}});
  }
  if (auto refusal = CheckBody(request)) return *std::move(refusal);
  const Json json = Json::parse(request.body, nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded()) return ErrorResponse(InvalidArgument("the request body is not JSON"));
  StatusOr<FaultRule> rule = FaultRuleFromJson(json);
  if (rule.ok()) rule = parts_.faults->Add(*std::move(rule));
  if (!rule.ok()) return ErrorResponse(rule.status());
  if (parts_.log != nullptr) {
    parts_.log->Warn("fault_rule_added", {{"id", rule->id}, {"method", rule->method}});
  }
  return JsonResponse(200, FaultRuleToJson(*rule));
}

HttpApi::Response HttpApi::FaultById(const Request& request, std::string_view id) {
  if (request.method != "DELETE") return WrongMethod(request, "DELETE");
  if (parts_.faults == nullptr) return ErrorResponse(FaultsAreOff());
  const auto number = ParseNumber<std::uint64_t>(id);
  if (!number) {
    return ErrorResponse(InvalidArgument("\"{}\" is not the id of a fault rule", id));
  }
  if (const Status status = parts_.faults->Remove(*number); !status.ok()) {
    return ErrorResponse(status);
  }
  return JsonResponse(200, {{"removed", 1}});
}

void HttpApi::FaultOfQueue(const Request& request, HttpResponder responder) {
  if (!AcquireSlot(&responder)) return;
  if (parts_.faults == nullptr) return Done(&responder, ErrorResponse(FaultsAreOff()));
  const std::string_view verb = std::string_view(request.path).substr(kQueueFaultPrefix.size());
  StatusOr<QueueFault> fault = QueueFault::Parse(verb, request.body);
  if (!fault.ok()) return Done(&responder, ErrorResponse(fault.status()));
  if (parts_.log != nullptr) {
    parts_.log->Warn("queue_fault_asked_for",
                     {{"fault", verb}, {"queue", fault->queue.ToString()}});
  }
  engine::Command command = fault->Command();
  const auto shared = std::make_shared<HttpResponder>(std::move(responder));
  parts_.engine->Submit(std::move(command), [this, shared, fault = *fault](engine::Reply reply) {
    const auto answer = std::make_shared<engine::Reply>(std::move(reply));
    parts_.worker->Post([this, shared, fault, answer] {
      Done(shared.get(), fault.Finish(*answer, *parts_.faults));
    });
  });
}

bool HttpApi::AcquireSlot(HttpResponder* responder) {
  if (open_.fetch_add(1) < kAdminRequestsOpenMax) return true;
  Done(responder, ErrorResponse(ResourceExhausted("{} admin requests are under way, the maximum",
                                                  kAdminRequestsOpenMax)));
  return false;
}

void HttpApi::Done(HttpResponder* responder, Response response) {
  open_.fetch_sub(1);
  responder->Send(std::move(response));
}

std::function<void(HttpApi::Response)> HttpApi::AnswerWith(HttpResponder* responder) {
  const auto shared = std::make_shared<HttpResponder>(std::move(*responder));
  return [this, shared](Response response) { Done(shared.get(), std::move(response)); };
}

void HttpApi::Metrics(HttpResponder responder) {
  if (!CheckNodeReady().ok()) {
    telemetry::MetricsInput input = parts_.collect_stats();
    input.has_engine = false;
    return responder.Send(MetricsResponse(std::move(input)));
  }
  if (!AcquireSlot(&responder)) return;
  // The worker renders the text, which may be long.
  const auto shared = std::make_shared<HttpResponder>(std::move(responder));
  parts_.engine->Submit(engine::CollectStats{}, [this, shared](engine::Reply reply) {
    const auto queues = std::make_shared<engine::Reply>(std::move(reply));
    parts_.engine->Submit(engine::Command(engine::MessageCommand(engine::CollectMessageStats{})),
                          [this, shared, queues](engine::Reply more) {
                            const auto messages = std::make_shared<engine::Reply>(std::move(more));
                            parts_.worker->Post([this, shared, queues, messages] {
                              Done(shared.get(), MetricsPage(*queues, *messages));
                            });
                          });
  });
}

HttpApi::Response HttpApi::MetricsPage(engine::Reply& queues, engine::Reply& messages) const {
  if (!queues.ok()) return ErrorResponse(queues.status());
  if (!messages.ok()) return ErrorResponse(messages.status());
  telemetry::MetricsInput input = parts_.collect_stats();
  input.engine = parts_.engine->Metrics();
  input.queues = std::get<std::vector<engine::NamedStats>>(*std::move(queues));
  input.subscriptions = std::get<std::vector<core::SubscriptionStats>>(
      std::get<engine::MessageResult>(*std::move(messages)));
  return MetricsResponse(std::move(input));
}

void HttpApi::Explain(std::string_view name, HttpResponder responder) {
  if (!AcquireSlot(&responder)) return;
  if (MessageExplainer::IsFor(name)) return messages_.Explain(name, AnswerWith(&responder));
  const std::optional<std::string> decoded = DecodePercent(name);
  if (const auto queue = QueueName::Parse(decoded.value_or("")); queue.ok()) {
    return ExplainQueue(*queue, *parts_.engine, *parts_.worker, AnswerWith(&responder));
  }
  StatusOr<TaskName> task =
      decoded ? TaskName::Parse(*decoded)
              : InvalidArgument("\"{}\" has a % without two hexadecimal digits", name);
  if (!task.ok()) {
    Done(&responder, ErrorResponse(task.status()));
    return;
  }
  const auto shared = std::make_shared<HttpResponder>(std::move(responder));
  const auto asked = std::make_shared<const TaskName>(*std::move(task));
  parts_.engine->Submit(engine::ExplainTask{*asked}, [this, shared, asked](engine::Reply reply) {
    const auto answer = std::make_shared<engine::Reply>(std::move(reply));
    parts_.worker->Post([this, shared, asked, answer] {
      if (!answer->ok()) {
        Done(shared.get(), ErrorResponse(answer->status()));
        return;
      }
      const auto& explanation = std::get<core::Explanation>(**answer);
      Done(shared.get(),
           JsonResponse(200, ExplanationToJson(*asked, explanation, parts_.engine->now())));
    });
  });
}

void HttpApi::DeadLetters(const Request& request, HttpResponder responder) {
  if (!AcquireSlot(&responder)) return;
  const std::string_view verb = std::string_view(request.path).substr(kDeadLettersPrefix.size());
  StatusOr<DeadLetterRequest> asked = ParseDeadLetterRequest(verb, request.body);
  if (!asked.ok()) return Done(&responder, ErrorResponse(asked.status()));
  RunDeadLetters(*std::move(asked), *parts_.engine, *parts_.worker, AnswerWith(&responder));
}

void HttpApi::Peek(const Request& request, HttpResponder responder) {
  if (AcquireSlot(&responder)) messages_.Peek(request.body, AnswerWith(&responder));
}

void HttpApi::List(const Request& request, HttpResponder responder) {
  if (!AcquireSlot(&responder)) return;
  if (request.path == kOverviewPath) return overview_.Show(request.body, AnswerWith(&responder));
  ListTasks(request.body, *parts_.engine, *parts_.worker, AnswerWith(&responder));
}

void HttpApi::Cluster(const Request& request, HttpResponder responder) {
  if (!AcquireSlot(&responder)) return;
  const ClusterApi::Answer answer = AnswerWith(&responder);
  if (parts_.cluster == nullptr) {
    answer(ErrorResponse(FailedPrecondition("this server runs alone: it has no --journal")));
  } else if (request.path == kHandOverPath) {
    parts_.cluster->HandOver(request.body, answer);
  } else if (request.path == kRaiseFormatPath) {
    parts_.cluster->RaiseFormat(request.body, *parts_.worker, answer);
  } else {
    parts_.cluster->Show(request, answer);
  }
}

void HttpApi::Backup(const Request& request, HttpResponder responder) {
  if (!AcquireSlot(&responder)) return;
  // It writes files to any path, with the server's permissions.
  if (!IsLoopbackPeer(request.peer)) {
    Done(&responder, ErrorResponse(Status(absl::StatusCode::kPermissionDenied,
                                          "a backup can only be asked for from the server's own "
                                          "machine, through a loopback address")));
    return;
  }
  const StatusOr<Json> json = ParseObject(request.body, {"dir"});
  if (!json.ok()) {
    Done(&responder, ErrorResponse(json.status()));
    return;
  }
  const std::string dir =
      json->contains("dir") && (*json)["dir"].is_string() ? (*json)["dir"].get<std::string>() : "";
  if (!dir.starts_with('/') || dir.find('\0') != std::string::npos) {
    Done(&responder, ErrorResponse(InvalidArgument("dir: must be an absolute path")));
    return;
  }
  if (is_backup_running_.exchange(true)) {
    Done(&responder, ErrorResponse(Aborted("another backup is being written; try again later")));
    return;
  }
  const auto shared = std::make_shared<HttpResponder>(std::move(responder));
  parts_.backup_worker->Post([this, shared, dir] {
    const Status status = parts_.engine->Backup(dir);
    is_backup_running_ = false;
    if (parts_.log != nullptr) {
      if (status.ok()) {
        parts_.log->Info("backup_written", {{"dir", dir}});
      } else {
        parts_.log->Error("backup_failed", {{"dir", dir}, {"reason", Message(status)}});
      }
    }
    Done(shared.get(), status.ok() ? JsonResponse(200, {{"dir", dir}}) : ErrorResponse(status));
  });
}

}  // namespace sluice::admin
