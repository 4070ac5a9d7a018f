// SPDX-License-Identifier: Apache-2.0
#pragma once

// Declares the handlers for the admin API's routes (each a verb and a path, listed in routes.cc),
// and the state that they share.
//
// Threading: handlers run on I/O threads and must never block. They pass anything that may block to
// a thread pool: Dependencies::worker, called "the worker", or Dependencies::backup_worker.
// Ownership: the dependencies must outlive the Context. The Context must outlive all callbacks,
// including callbacks that run on the lane (the engine's thread).
// Failure: errors are sent to the client as JSON responses.

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/erasure/running_erasures.h"
#include "admin/explain/message_details.h"
#include "admin/explain/response.h"
#include "admin/idle/idle_waits.h"
#include "admin/idle/time_runs.h"
#include "admin/json_response.h"
#include "admin/overview/overview.h"
#include "admin/steps.h"
#include "dispatch/outbound_policy.h"
#include "dispatch/signing_secrets.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "env/thread_pool.h"
#include "net/http.h"
#include "sluice/status.h"
#include "telemetry/metrics.h"

namespace sluice::env {
class Clock;
class VirtualClock;
}  // namespace sluice::env
namespace sluice::front {
class Refusals;
}  // namespace sluice::front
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
  env::VirtualClock* virtual_clock = nullptr;  // Null if the server runs on real time.
  FaultInjector* faults = nullptr;             // Null if fault injection is off.
  /// Returns the statistics of all parts of the server except the engine, which GetMetrics queries
  /// itself. Without `may_use_disk`, it leaves out what could wait for the disk.
  std::function<telemetry::MetricsInput(bool may_use_disk)> collect_stats;
  /// Returns when the sweep for the last erasure is due, if there is one. It may read the disk.
  std::function<std::optional<Time>()> next_sweep_time = [] { return std::optional<Time>(); };
  const telemetry::History* history = nullptr;  // Null if the server keeps no metrics history.
  ResourceHistory* resource_history = nullptr;  // Null if the server keeps no chart samples.
  /// The record of work that was removed unfinished, such as expired tasks. It may be null.
  const telemetry::RemovalLog* removals = nullptr;
  env::Executor* worker = nullptr;         // Renders responses.
  env::Executor* backup_worker = nullptr;  // Runs backups and resets, which may block.
  telemetry::Logger* log = nullptr;
  telemetry::AuditLog* audit_log = nullptr;                     // May be null.
  std::function<Status(const std::string& dir)> verify_backup;  // May be null.
  /// Writes a backup to the bucket at `url`, and returns the backup's location.
  std::function<StatusOr<std::string>(const std::string& url)> back_up_to_bucket;
  /// Called after a backup to a directory has been written and verified. May be null.
  std::function<void()> on_backup;
  const ClusterApi* cluster = nullptr;  // Null if the server is not part of a cluster.
  const ShardApi* shards = nullptr;     // Null if the server is not a shard.
  dispatch::OutboundPolicy outbound_policy;
  const dispatch::SigningSecrets* secrets = nullptr;  // May be null.
  /// `reset` and `request_stop` implement /reset and /shutdown. Both are null if the server has a
  /// data directory. `reset` blocks, and creates the resources of the configuration again. It
  /// returns an error message for each resource that could not be created.
  std::function<StatusOr<std::vector<std::string>>(std::uint64_t* removed_count)> reset;
  std::function<void()> request_stop;
  bool allows_remote_reset = false;
  /// Whether access control is off. If this is false, a request without an authenticated caller has
  /// no permissions.
  bool is_open_to_all = false;
  front::Refusals* refusals = nullptr;  // Needed unless `is_open_to_all`.
  bool is_strict = false;
  bool requires_act_as = false;
  bool has_policies = false;  // Whether stored IAM policies are enforced.
};

struct Context {
  explicit Context(Dependencies dependencies) : parts(std::move(dependencies)) {}

  const Dependencies parts;
  Overview overview{*parts.engine, *parts.worker, parts.removals};
  StatsScan<core::SubscriptionStats> subscriptions{*parts.engine, *parts.worker};
  IdleWaits waits{*parts.engine, *parts.worker, /*is_time_virtual=*/parts.virtual_clock != nullptr};
  RunningErasures erasures;
  std::atomic<Phase> phase = Phase::kStarting;
  std::atomic<bool> is_space_low = false;
  std::atomic<bool> waits_for_space = false;
  std::atomic<bool> is_backup_running = false;
  /// Responds to scrapes during a stall, when the worker may be waiting for the disk too.
  env::ThreadPool scrape_timer{{.name = "scrapes"}};
  TimeRuns time_runs{*parts.engine, *parts.worker, parts.virtual_clock};
};

using Request = net::HttpRequest;
using Response = net::HttpResponse;

/// Whether the caller has `permission` on `resource`. Handlers use this to leave out what the
/// caller may not see. An empty `resource` means the whole server. Returns false for an unknown
/// permission.
[[nodiscard]] bool Allows(const Context& api, const Request& request, std::string_view permission,
                          std::string_view resource);
/// Refuses a request for lack of a permission beyond the one that its route requires. Like every
/// refusal, it is logged and counted. `explanation` is a sentence on why the permission is needed.
Status Deny(const Context& api, const Request& request, std::string_view permission,
            std::string_view resource, std::string_view explanation = {});
/// Calls Deny unless the caller has the permission.
Status Require(const Context& api, const Request& request, std::string_view permission,
               std::string_view resource, std::string_view explanation = {});
/// Returns whether the caller may read the responses that targets sent to attempts and pushes. That
/// requires the permission `sluice.responses.get` on `resource`.
[[nodiscard]] ResponseAccess ResponseAccessOf(const Context& api, const Request& request,
                                              std::string_view resource);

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

/// A handler that submits commands to the engine. It is a coroutine (steps.h), and the request is
/// valid until it has ended.
using Stepped = AsyncResponse (*)(Context&, const Request&, Steps&);
AsyncResponse GetCaller(Context& api, const Request& request, Steps& steps);
AsyncResponse GetResourceHistory(Context& api, const Request& request, Steps& steps);
AsyncResponse GetOverview(Context& api, const Request& request, Steps& steps);
AsyncResponse GetTasks(Context& api, const Request& request, Steps& steps);
AsyncResponse GetExplanation(Context& api, const Request& request, Steps& steps);
AsyncResponse HandleDeadLetters(Context& api, const Request& request, Steps& steps);
AsyncResponse AddQueueFault(Context& api, const Request& request, Steps& steps);

/// A handler that calls `respond` exactly once, possibly after it has returned, because it waits
/// for a timer, a thread or another node. The request is valid only until the handler returns.
using Deferred = void (*)(Context&, const Request&, const Respond&);
void GetMetrics(Context& api, const Request& request, const Respond& respond);
Response GetOpenApiDocument(Context& api, const Request& request);
void WriteBackup(Context& api, const Request& request, const Respond& respond);
void GetCluster(Context& api, const Request& request, const Respond& respond);
void HandOver(Context& api, const Request& request, const Respond& respond);
void GetNodes(Context& api, const Request& request, const Respond& respond);
void RecoverCluster(Context& api, const Request& request, const Respond& respond);
void RaiseFormat(Context& api, const Request& request, const Respond& respond);
void ResetData(Context& api, const Request& request, const Respond& respond);
void ShutDown(Context& api, const Request& request, const Respond& respond);

/// A handler that may wait for a long time. Its requests therefore have a limit of their own,
/// separate from the general limit on open requests (kAdminRequestsOpenMax). Each request ends when
/// its client disconnects.
using Waiting = void (*)(Context&, const Request&, net::HttpResponder);
void WaitUntilIdle(Context& api, const Request& request, net::HttpResponder responder);
void RunClock(Context& api, const Request& request, net::HttpResponder responder);

/// Returns UNAVAILABLE while the server is starting or stopping.
Status CheckPhase(const Context& api);
/// Returns OK if this server is not in a cluster, or is a ready owner. Otherwise returns the reason
/// why its engine would not reply to commands.
Status CheckNodeReady(const Context& api);

}  // namespace sluice::admin::handlers
