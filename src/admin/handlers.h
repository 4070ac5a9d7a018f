// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers of the routes in routes.cc, and the state that they share.
//
// Threading: handlers run on I/O threads and never block; the workers do what may.
// Ownership: the dependencies outlive the context, and the context outlives all callbacks, also
// those on the engine's lane. Failure: errors are JSON responses.

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/explain/messages.h"
#include "admin/explain/response.h"
#include "admin/idle_waits.h"
#include "admin/json_response.h"
#include "admin/overview.h"
#include "admin/submit_all.h"
#include "dispatch/outbound_policy.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "net/http.h"
#include "sluice/status.h"
#include "telemetry/metrics.h"

namespace sluice::env {
class Clock;
class VirtualClock;
}  // namespace sluice::env
namespace sluice::telemetry {
class AuditLog;
class History;
class Logger;
class RemovalLog;
}  // namespace sluice::telemetry
namespace sluice::admin {
class ClusterApi;
class FaultInjector;
class ResourceHistory;
class ShardApi;
}  // namespace sluice::admin

namespace sluice::admin::handlers {

enum class Phase : std::uint8_t { kStarting, kReady, kStopping };

struct Dependencies {
  engine::Engine* engine = nullptr;
  const env::Clock* clock = nullptr;
  env::VirtualClock* virtual_clock = nullptr;  // null: time is real
  FaultInjector* faults = nullptr;             // null: fault injection is off
  /// Statistics of all parts except the engine, which GetMetrics queries itself.
  std::function<telemetry::MetricsInput()> collect_stats;
  const telemetry::History* history = nullptr;      // null: none is kept
  ResourceHistory* resource_history = nullptr;      // null: none is kept
  const telemetry::RemovalLog* removals = nullptr;  // null: none is kept
  env::Executor* worker = nullptr;                  // renders responses
  env::Executor* backup_worker = nullptr;           // may block: writes backups, and resets
  telemetry::Logger* log = nullptr;
  telemetry::AuditLog* audit_log = nullptr;                     // may be null
  std::function<Status(const std::string& dir)> verify_backup;  // may be null
  /// Returns where the backup is.
  std::function<StatusOr<std::string>(const std::string& url)> back_up_to_bucket;
  std::function<void()> on_backup;      // may be null; called when a backup is complete
  const ClusterApi* cluster = nullptr;  // null: the server is not part of a cluster
  const ShardApi* shards = nullptr;     // null: the server is not a shard
  dispatch::OutboundPolicy outbound_policy;
  /// These two are null if the server has a data directory. `reset` blocks, and returns the errors
  /// of declared resources.
  std::function<StatusOr<std::vector<std::string>>(std::uint64_t* removed_count)> reset;
  std::function<void()> request_stop;
  bool allows_remote_reset = false;
  /// Access control is off. Otherwise a request without a caller has no permission.
  bool is_open_to_all = false;
  bool requires_act_as = false;
  bool has_policies = false;  // stored IAM policies are enforced
};

struct Context {
  explicit Context(Dependencies dependencies) : parts(std::move(dependencies)) {}

  const Dependencies parts;
  MessageExplainer messages{*parts.engine, *parts.worker};
  Overview overview{*parts.engine, *parts.worker, parts.removals};
  IdleWaits waits{*parts.engine, *parts.worker};
  std::atomic<Phase> phase = Phase::kStarting;
  std::atomic<bool> is_space_low = false;
  std::atomic<bool> is_backup_running = false;
};

using Request = net::HttpRequest;
using Response = net::HttpResponse;

/// Whether the caller has a permission on `resource`, besides the one that its route needs. False
/// for an unknown permission. An empty resource is the whole server.
[[nodiscard]] bool Allows(const Context& api, const Request& request, std::string_view permission,
                          std::string_view resource);
/// By the permission `sluice.responses.get`.
[[nodiscard]] ResponseAccess ResponseAccessOf(const Context& api, const Request& request,
                                              std::string_view resource);

/// Submits a command, and calls `then` on the worker with its result. An error goes to `respond`.
template <typename T>
void SubmitOne(const Context& api, engine::Command command, Respond respond,
               std::function<void(const T&)> then) {
  SubmitAll(*api.parts.engine, *api.parts.worker, Commands(std::move(command)),
            [respond = std::move(respond),
             then = std::move(then)](const std::vector<engine::Reply>& replies) {
              if (!replies[0].ok()) return respond(ErrorResponse(replies[0].status()));
              then(std::get<T>(*replies[0]));
            });
}

using Immediate = Response (*)(Context&, const Request&);
Response GetHealth(Context& api, const Request& request);
Response GetReadiness(Context& api, const Request& request);
Response GetShards(Context& api, const Request& request);
Response GetTime(Context& api, const Request& request);
Response GetHistory(Context& api, const Request& request);
Response AdvanceClock(Context& api, const Request& request);
Response ListFaults(Context& api, const Request& request);
Response AddFault(Context& api, const Request& request);
Response RemoveFault(Context& api, const Request& request);
Response RemoveAllFaults(Context& api, const Request& request);

/// Responds exactly once, possibly later. The request is valid only during the call.
using Deferred = void (*)(Context&, const Request&, const Respond&);
void GetMetrics(Context& api, const Request& request, const Respond& respond);
Response GetOpenApiDocument(Context& api, const Request& request);
void GetCaller(Context& api, const Request& request, const Respond& respond);
void GetExplanation(Context& api, const Request& request, const Respond& respond);
void GetResourceHistory(Context& api, const Request& request, const Respond& respond);
void GetOverview(Context& api, const Request& request, const Respond& respond);
void GetTasks(Context& api, const Request& request, const Respond& respond);
void PeekMessages(Context& api, const Request& request, const Respond& respond);
void HandleDeadLetters(Context& api, const Request& request, const Respond& respond);
void AddQueueFault(Context& api, const Request& request, const Respond& respond);
void WriteBackup(Context& api, const Request& request, const Respond& respond);
void GetCluster(Context& api, const Request& request, const Respond& respond);
void HandOver(Context& api, const Request& request, const Respond& respond);
void GetNodes(Context& api, const Request& request, const Respond& respond);
void RecoverCluster(Context& api, const Request& request, const Respond& respond);
void RaiseFormat(Context& api, const Request& request, const Respond& respond);
void ResetData(Context& api, const Request& request, const Respond& respond);
void ShutDown(Context& api, const Request& request, const Respond& respond);

/// May take long, so it has its own limit of requests, and ends when its client leaves.
using Waiting = void (*)(Context&, const Request&, net::HttpResponder);
void WaitUntilIdle(Context& api, const Request& request, net::HttpResponder responder);

/// UNAVAILABLE while the server starts or stops.
Status CheckPhase(const Context& api);
/// Why the engine of this cluster node does not reply, or OK.
Status CheckNodeReady(const Context& api);

}  // namespace sluice::admin::handlers
