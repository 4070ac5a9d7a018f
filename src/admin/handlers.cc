// SPDX-License-Identifier: Apache-2.0
#include "admin/handlers.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "access/authenticator.h"
#include "access/permission.h"
#include "access/route_rule.h"
#include "admin/audit.h"
#include "admin/cluster/cluster_api.h"
#include "admin/dead_letters/dead_letters.h"
#include "admin/dead_letters/edited_redrive.h"
#include "admin/explain/job.h"
#include "admin/explain/messages.h"
#include "admin/explain/queue.h"
#include "admin/faults/injector.h"
#include "admin/faults/queue_faults.h"
#include "admin/overview/resource_history.h"
#include "admin/shards/shard_api.h"
#include "admin/tasks/task_list.h"
#include "admin/tasks/task_search.h"
#include "admin/virtual_time.h"
#include "admin/whoami.h"
#include "base/bucket_url.h"
#include "base/disk_reserve.h"
#include "base/text.h"
#include "base/value_text.h"
#include "front/access/entry_guard.h"
#include "front/sharding/shard_router.h"
#include "sluice/env/system.h"
#include "telemetry/history.h"
#include "telemetry/logging.h"

namespace sluice::admin {
extern const char* const kOpenApiDocument;  // written by responses/openapi.py
}  // namespace sluice::admin

namespace sluice::admin::handlers {
namespace {

using Json = nlohmann::json;

std::string_view PathAfter(std::string_view part, const Request& request) {
  return std::string_view(request.path).substr(request.path.find(part) + part.size());
}

bool IsLoopbackPeer(std::string_view peer) {
  return peer.starts_with("127.") || peer.starts_with("[::1]") || peer.starts_with("[::ffff:127.");
}

/// A proxy on this machine connects from a loopback address, wherever its client is.
bool IsFromProxy(const Request& request) {
  constexpr std::array kMarks{
      "Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP"};
  return std::ranges::any_of(
      kMarks, [&request](const char* name) { return request.FindHeader(name) != nullptr; });
}

Response FaultsAreOff() {
  return ErrorResponse(absl::PermissionDeniedError(
      "fault injection is off; start the server with --enable-fault-injection"));
}

Response NotInCluster() {
  return ErrorResponse(
      FailedPrecondition("this server is not part of a cluster: it has no --journal"));
}

StatusOr<std::string> BackupDirectory(const Request& request) {
  // A backup writes files to any path, with the server's permissions.
  if (!IsLoopbackPeer(request.peer) || IsFromProxy(request)) {
    return absl::PermissionDeniedError(
        "a backup can only be requested from the server's own machine, through a loopback address "
        "and without a proxy");
  }
  requests::WriteBackup fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(request.body, &fields));
  std::string dir = TextOrEmpty(fields.dir);
  if (!(dir.starts_with('/') || BucketUrl::IsMeant(dir)) || dir.find('\0') != std::string::npos) {
    return InvalidArgument("dir: must be an absolute path");
  }
  return dir;
}

/// For /reset and /shutdown. Clients of Google's emulator send them without a content type.
Status CheckEmulatorCall(const Context& api, const Request& request, bool is_available) {
  if (!is_available) {
    return FailedPrecondition(
        "{} is only for test servers with --in-memory; this server has a data directory, and no "
        "single request may erase its data or stop it",
        request.path);
  }
  if ((!request.is_loopback_listener || IsFromProxy(request)) && !api.parts.allows_remote_reset) {
    return absl::PermissionDeniedError(
        fmt::format("{} is off on addresses that other machines reach, and through a proxy; start "
                    "the server with --allow-remote-reset",
                    request.path));
  }
  // A caller that names a project or a queue does not expect to lose everything.
  if (!request.query.empty() || request.body.find_first_not_of("{} \t\r\n") != std::string::npos) {
    return InvalidArgument("{} takes no arguments: it applies to the whole server", request.path);
  }
  return {};
}

/// Returns the queue or project that the body names in `field`, as the guard reads it.
std::string ResourceInBody(const Request& request, std::string_view field) {
  using enum access::RouteRule::Resource;
  const access::RouteRule rule{"", "", {}, field == "project" ? kProject : kBody, field};
  return front::ResourceOfRoute(request, rule);
}

HeaderLines HeaderLinesOf(const Context& api, std::string_view resource) {
  const auto table = api.parts.secrets == nullptr ? nullptr : api.parts.secrets->headers();
  if (table == nullptr) return std::nullopt;
  std::vector<responses::HeaderLine> lines;
  for (const dispatch::SecretHeader* line : table->For(resource))
    lines.push_back({line->name, line->origin});
  return lines.empty() ? HeaderLines() : std::move(lines);
}

// The URL of a push endpoint or a job can contain a secret, and error pages often quote the URL. A
// caller who may not get the subscription or job therefore sees neither the URL nor the responses.

MessageAccess SubscriptionAccessOf(const Context& api, const Request& request,
                                   std::string_view resource) {
  if (!Allows(api, request, "pubsub.subscriptions.get", resource)) return {};
  return {.responses = ResponseAccessOf(api, request, resource), .may_read_endpoint = true};
}

AsyncResponse ExplainJob(const Context& api, const Request& request, Steps& steps,
                         const std::string& name) {
  const bool may_get = Allows(api, request, "cloudscheduler.jobs.get", name);
  const ResponseAccess access =
      may_get ? ResponseAccessOf(api, request, name) : ResponseAccess::kDenied;
  SLUICE_CO_ASSIGN_OR_RETURN(
      const auto job, co_await steps.Run<core::Job>(engine::GetJob{name, /*needs_warnings=*/true}));
  responses::Job explanation = JobExplanation(job, access);
  if (!may_get) explanation.url.reset();
  if (explanation.url) explanation.header_lines = HeaderLinesOf(api, job.name);
  co_return OkResponse(explanation);
}

}  // namespace

// --- The caller ---

bool Allows(const Context& api, const Request& request, std::string_view permission,
            std::string_view resource) {
  const std::optional<access::Permission> known = access::Permission::Find(permission);
  if (!known) return false;
  // The owner of a cluster authenticates a forwarded request again, so it has a caller too.
  const access::CallerPtr caller = front::CallerFrom(request.caller);
  return caller == nullptr ? api.parts.is_open_to_all : caller->grants.Allow(*known, resource);
}

Status Deny(const Context& api, const Request& request, std::string_view permission,
            std::string_view resource, std::string_view explanation) {
  const access::CallerPtr caller = front::CallerFrom(request.caller);
  return api.parts.refusals->Denied(caller == nullptr ? access::Identity() : caller->identity,
                                    permission, resource, request.path, explanation);
}

Status Require(const Context& api, const Request& request, std::string_view permission,
               std::string_view resource, std::string_view explanation) {
  if (Allows(api, request, permission, resource)) return {};
  return Deny(api, request, permission, resource, explanation);
}

ResponseAccess ResponseAccessOf(const Context& api, const Request& request,
                                std::string_view resource) {
  return Allows(api, request, "sluice.responses.get", resource) ? ResponseAccess::kAllowed
                                                                : ResponseAccess::kDenied;
}

Response GetOpenApiDocument(Context& /*api*/, const Request& /*request*/) {
  return {
      .status = 200, .content_type = "application/json", .headers = {}, .body = kOpenApiDocument};
}

AsyncResponse GetCaller(Context& api, const Request& request, Steps& steps) {
  const access::CallerPtr caller = front::CallerFrom(request.caller);
  if (caller == nullptr && !api.parts.is_open_to_all)
    co_return absl::UnauthenticatedError("the request has no credentials");
  // The console needs this response also from a node that cannot list the projects.
  co_return co_await ShowCaller(steps, caller, api.parts.has_policies,
                                CheckNodeReady(api).ok() ? &api.overview : nullptr);
}

// --- Health and telemetry ---

Status CheckNodeReady(const Context& api) {
  return api.parts.cluster == nullptr ? Status() : api.parts.cluster->CheckIsReadyOwner();
}

Status CheckPhase(const Context& api) {
  const Phase phase = api.phase;
  if (phase == Phase::kReady) return {};
  return Unavailable("the server is {}", phase == Phase::kStarting ? "starting" : "stopping");
}

Response GetHealth(Context& api, const Request& /*request*/) {
  if (const Status status = CheckPhase(api); !status.ok()) return ErrorResponse(status);
  if (api.waits_for_space) return ErrorResponse(absl::UnavailableError(kWriteWaitsForSpace));
  if (const Status status = CheckNodeReady(api); !status.ok()) return ErrorResponse(status);
  if (api.parts.shards != nullptr) {
    if (const Status status = api.parts.shards->CheckReady(); !status.ok())
      return ErrorResponse(status);
  }
  if (!api.is_space_low) return OkResponse(responses::ServerStatus{"ready"});
  return ErrorResponse(
      Unavailable("the disk of the data directory is nearly full: new work is refused until "
                  "space is free; acknowledgements and deletes continue, but deliveries may slow "
                  "down or stop"));
}

Response GetReadiness(Context& api, const Request& /*request*/) {
  Status status = CheckPhase(api);
  if (status.ok() && api.parts.cluster != nullptr)
    status = api.parts.cluster->CheckCanServeOrHold();
  if (status.ok() && api.parts.shards != nullptr)
    status = api.parts.shards->CheckCanServeOrForward();
  return status.ok() ? OkResponse(responses::ServerStatus{"ready"}) : ErrorResponse(status);
}

AsyncResponse GetResourceHistory(Context& api, const Request& request, Steps& steps) {
  if (api.parts.resource_history == nullptr) co_return NoSuchPath(request);
  co_return co_await api.parts.resource_history->Show(steps, request.body);
}

Response GetHistory(Context& api, const Request& request) {
  return api.parts.history == nullptr ? NoSuchPath(request) : OkResponse(api.parts.history->Read());
}

// --- Queues, tasks and messages ---

AsyncResponse GetExplanation(Context& api, const Request& request, Steps& steps) {
  const std::string_view name = PathAfter("/explain/", request);
  SLUICE_CO_ASSIGN_OR_RETURN(const std::string decoded, DecodeName(name));
  if (JobName::Parse(decoded).ok()) co_return co_await ExplainJob(api, request, steps, decoded);
  if (NamesTopicOrSubscription(name)) {
    const std::string_view resource = MessageResourceOf(decoded);
    MessageAccess readable = SubscriptionAccessOf(api, request, resource);
    readable.may_peek = Allows(api, request, "sluice.messages.peek", resource);
    if (readable.may_read_endpoint) readable.header_lines = HeaderLinesOf(api, resource);
    co_return co_await ExplainMessages(steps, name, std::move(readable));
  }
  const ResponseAccess responses = ResponseAccessOf(api, request, decoded);
  if (const auto queue = QueueName::Parse(decoded); queue.ok()) {
    const DiskState disk = !api.is_space_low ? DiskState::kHasRoom
                           : Allows(api, request, "sluice.resources.overview", "")
                               ? DiskState::kFullWithHolders
                               : DiskState::kFull;
    co_return co_await ExplainQueue(steps, *queue, responses, disk, HeaderLinesOf(api, decoded));
  }
  SLUICE_CO_ASSIGN_OR_RETURN(const TaskName task, TaskName::Parse(decoded));
  co_return co_await FindAndExplainTask(steps, task, responses,
                                        Allows(api, request, "cloudtasks.tasks.fullView", decoded));
}

AsyncResponse GetOverview(Context& api, const Request& request, Steps& steps) {
  const std::string project = ResourceInBody(request, "project");
  return api.overview.Show(steps, request.body, ResponseAccessOf(api, request, project),
                           SubscriptionAccessOf(api, request, project),
                           /*has_ranks=*/api.parts.shards != nullptr);
}

AsyncResponse GetTasks(Context& api, const Request& request, Steps& steps) {
  return ListTasks(steps, request.body,
                   ResponseAccessOf(api, request, ResourceInBody(request, "queue")));
}

AsyncResponse HandleDeadLetters(Context& api, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(auto parsed,
                             ParseDeadLetterRequest(PathAfter(":", request), request.body));
  parsed.responses = ResponseAccessOf(api, request, parsed.queue.ToString());
  if (parsed.edit) co_return co_await RedriveEdited(api, request, steps, std::move(parsed));
  co_return co_await RunDeadLetters(steps, parsed);
}

// --- Virtual time and fault injection ---

Response GetTime(Context& api, const Request& /*request*/) {
  return ShowTime(*api.parts.clock, api.parts.virtual_clock != nullptr);
}

Response AdvanceClock(Context& api, const Request& request) {
  return AdvanceTime(api.parts.virtual_clock, request.body);
}

void RunClock(Context& api, const Request& request, net::HttpResponder responder) {
  api.time_runs.Begin(request.body, front::sharding::IsFromShard(request), std::move(responder));
}

Response ListFaults(Context& api, const Request& /*request*/) {
  if (api.parts.faults == nullptr) return FaultsAreOff();
  std::vector<responses::Fault> rules;
  for (const FaultRule& rule : api.parts.faults->List()) rules.push_back(FaultResponse(rule));
  return OkResponse(responses::Faults{std::move(rules), api.parts.faults->held_count()});
}

Response AddFault(Context& api, const Request& request) {
  if (api.parts.faults == nullptr) return FaultsAreOff();
  if (std::optional<Response> error = CheckBody(request)) return *std::move(error);
  const StatusOr<Json> json = ParseBody(request.body);
  StatusOr<FaultRule> rule = json.ok() ? FaultRuleFromJson(*json) : json.status();
  if (rule.ok()) rule = api.parts.faults->Add(*std::move(rule));
  if (!rule.ok()) return ErrorResponse(rule.status());
  if (api.parts.log != nullptr) {
    api.parts.log->Warn("fault_rule_added", {{"id", rule->id}, {"method", rule->method}});
  }
  return OkResponse(FaultResponse(*rule));
}

Response RemoveFault(Context& api, const Request& request) {
  if (api.parts.faults == nullptr) return FaultsAreOff();
  const std::string_view text = PathAfter("/faults/", request);
  const auto id = ParseNumber<std::uint64_t>(text);
  if (!id) return ErrorResponse(InvalidArgument("\"{}\" is not the id of a fault rule", text));
  const Status status = api.parts.faults->Remove(*id);
  return status.ok() ? OkResponse(responses::RemovedFaults{1}) : ErrorResponse(status);
}

Response RemoveAllFaults(Context& api, const Request& /*request*/) {
  if (api.parts.faults == nullptr) return FaultsAreOff();
  return OkResponse(responses::RemovedFaults{api.parts.faults->RemoveAll()});
}

AsyncResponse AddQueueFault(Context& api, const Request& request, Steps& steps) {
  if (api.parts.faults == nullptr) co_return FaultsAreOff();
  const std::string_view verb = PathAfter(":", request);
  SLUICE_CO_ASSIGN_OR_RETURN(const QueueFault fault, QueueFault::Parse(verb, request.body));
  if (api.parts.log != nullptr) {
    api.parts.log->Warn("queue_fault_asked_for",
                        {{"fault", verb}, {"queue", fault.queue.ToString()}});
  }
  const engine::Reply reply = co_await steps.Run(fault.Command());
  co_return fault.Finish(reply, *api.parts.faults);
}

// --- Waiting, reset and shutdown ---

void WaitUntilIdle(Context& api, const Request& request, net::HttpResponder responder) {
  const std::string project = ResourceInBody(request, "project");
  api.waits.Begin(request.body, std::move(responder), ResponseAccessOf(api, request, project),
                  SubscriptionAccessOf(api, request, project));
}

void ResetData(Context& api, const Request& request, const Respond& respond) {
  const Status allowed = CheckEmulatorCall(api, request, api.parts.reset != nullptr);
  if (!allowed.ok()) return respond(ErrorResponse(allowed));
  api.parts.backup_worker->Post([&api, respond] {
    std::uint64_t removed = 0;
    const StatusOr<std::vector<std::string>> failures = api.parts.reset(&removed);
    if (!failures.ok()) return respond(ErrorResponse(failures.status()));
    responses::ServerStatus body{"reset"};
    if (!failures->empty()) body.not_created = *failures;
    respond(WithWorkCount(WorkChange::kRemoved, removed, OkResponse(body)));
  });
}

void ShutDown(Context& api, const Request& request, const Respond& respond) {
  const Status allowed = CheckEmulatorCall(api, request, api.parts.request_stop != nullptr);
  if (!allowed.ok()) return respond(ErrorResponse(allowed));
  if (api.parts.log != nullptr) api.parts.log->Info("shutdown_requested", {{"peer", request.peer}});
  respond(OkResponse(responses::ServerStatus{"stopping"}));
  api.parts.request_stop();
}

// --- Backup, cluster and shards ---

void WriteBackup(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<std::string> requested = BackupDirectory(request);
  if (!requested.ok()) return respond(ErrorResponse(requested.status()));
  if (api.is_backup_running.exchange(true)) {
    return respond(ErrorResponse(Aborted("another backup is being written; try again later")));
  }
  api.parts.backup_worker->Post([&api, dir = *requested, respond] {
    if (BucketUrl::IsMeant(dir)) {
      const StatusOr<std::string> place = api.parts.back_up_to_bucket(dir);
      api.is_backup_running = false;
      return respond(place.ok() ? OkResponse(responses::Backup{*place})
                                : ErrorResponse(place.status()));
    }
    Status status = api.parts.engine->Backup(dir);
    if (status.ok() && api.parts.verify_backup) status = api.parts.verify_backup(dir);
    if (status.ok() && api.parts.on_backup) api.parts.on_backup();
    api.is_backup_running = false;
    if (api.parts.log != nullptr) {
      if (status.ok()) {
        api.parts.log->Info("backup_written", {{"dir", dir}});
      } else {
        api.parts.log->Error("backup_failed", {{"dir", dir}, {"reason", Message(status)}});
      }
    }
    respond(status.ok() ? OkResponse(responses::Backup{dir}) : ErrorResponse(status));
  });
}

void GetCluster(Context& api, const Request& request, const Respond& respond) {
  if (api.parts.cluster == nullptr) return respond(NotInCluster());
  api.parts.cluster->Show(request, respond);
}

void GetNodes(Context& api, const Request& /*request*/, const Respond& respond) {
  api.parts.worker->Post([&api, respond] {
    const telemetry::MetricsInput stats = api.parts.collect_stats(/*may_use_disk=*/true);
    responses::NodeGroup group{.version = std::string(stats.version)};
    if (api.parts.cluster != nullptr) group.cluster = api.parts.cluster->Describe();
    const Time last_backup = stats.upkeep.last_backup.value_or(absl::UnixEpoch());
    if (last_backup != absl::UnixEpoch()) {
      // The time of a backup is real, even if the server's is virtual.
      group.backup_age_seconds = absl::ToDoubleSeconds(env::SystemClock().Now() - last_backup);
    }
    if (stats.upkeep.has_started_empty) group.started_empty = true;
    if (const auto& since = stats.upkeep.work_missing_since)
      group.work_missing_since = TimeText(*since);
    respond(OkResponse(responses::Nodes{.groups = {std::move(group)}}));
  });
}

Response GetShards(Context& api, const Request& /*request*/) {
  if (api.parts.shards != nullptr) return api.parts.shards->Show();
  return ErrorResponse(FailedPrecondition("this server is not a shard: it has no --shard"));
}

void HandOver(Context& api, const Request& request, const Respond& respond) {
  if (api.parts.cluster == nullptr) return respond(NotInCluster());
  api.parts.cluster->HandOver(request.body, *api.parts.worker, respond);
}

void RecoverCluster(Context& api, const Request& request, const Respond& respond) {
  if (api.parts.cluster == nullptr) return respond(NotInCluster());
  api.parts.cluster->Recover(request, *api.parts.worker, respond);
}

void RaiseFormat(Context& api, const Request& request, const Respond& respond) {
  if (api.parts.cluster == nullptr) return respond(NotInCluster());
  api.parts.cluster->RaiseFormat(request.body, *api.parts.worker, respond);
}

}  // namespace sluice::admin::handlers
