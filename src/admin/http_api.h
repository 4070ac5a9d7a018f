// SPDX-License-Identifier: Apache-2.0
#pragma once

// The HTTP/1.1 calls for operators and tests:
//   GET    /healthz                       200 once ready; 503 before, while stopping, and while
//                                         new work is refused because the disk is nearly full
//   GET    /metrics                       Prometheus text
//   GET    /admin/v1/explain/{name}       why a task has not run or a message was not delivered
//   POST   /admin/v1/messages:peek        messages of a backlog, without leasing them
//   GET    /admin/v1/faults               fault rules with their hits
//   POST   /admin/v1/faults               add a rule
//   DELETE /admin/v1/faults[/{id}]        remove one or all
//   POST   /admin/v1/faults:{verb}        put a queue into a special state (queue_faults.h)
//   GET    /admin/v1/time                 the server's clock
//   POST   /admin/v1/time:advance         move it (virtual time only)
//   POST   /admin/v1/dead-letters:{verb}  list, redrive or delete dead letters (dead_letters.h)
//   POST   /admin/v1/overview             queues or subscriptions with their figures (overview.h)
//   POST   /admin/v1/tasks:list           tasks of a queue, filtered (task_list.h)
//   GET    /admin/v1/history              figures of the last hours (history.h)
//   POST   /admin/v1/backup {"dir": ...}  write a backup
//   GET, POST /admin/v1/cluster[:{verb}]  nodes, hand-over and format (cluster_api.h)
// Other paths get 404. docs/reference/admin-api.md describes the bodies.
//
// A POST needs the content type of JSON. Web pages can send other types to a loopback port without
// consent of the browser's user.
//
// Threading: Handle runs on the HTTP thread and never blocks; the workers do what may. Other
// methods from any thread. Ownership: dependencies outlive this; this outlives its callbacks, also
// on the engine's lane. Failure: errors are JSON responses.

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "admin/explain/messages.h"
#include "admin/overview.h"
#include "dispatch/outbound_policy.h"
#include "env/executor.h"
#include "front/net/http.h"
#include "telemetry/metrics.h"

namespace sluice::env {
class Clock;
class VirtualClock;
}  // namespace sluice::env

namespace sluice::admin {

class ClusterApi;
class FaultInjector;
class History;
class telemetry::Logger;

inline constexpr int kAdminRequestsOpenMax = 64;

class HttpApi final : public front::net::HttpHandler {
 public:
  enum class Phase : std::uint8_t { kStarting, kReady, kStopping };

  struct Dependencies {
    engine::Engine* engine = nullptr;
    const env::Clock* clock = nullptr;
    env::VirtualClock* virtual_clock = nullptr;  // null: time is real
    FaultInjector* faults = nullptr;             // null: fault injection is off
    /// Statistics of all parts except the engine, which HttpApi collects.
    std::function<telemetry::MetricsInput()> collect_stats;
    const History* history = nullptr;        // null: none is kept
    env::Executor* worker = nullptr;         // renders responses
    env::Executor* backup_worker = nullptr;  // blocks on disk I/O
    telemetry::Logger* log = nullptr;
    const ClusterApi* cluster = nullptr;  // null: the server runs alone
    dispatch::OutboundPolicy outbound_policy;
  };

  /// Requires: engine, clock and worker.
  explicit HttpApi(Dependencies dependencies)
      : parts_(std::move(dependencies)),
        messages_(*parts_.engine, *parts_.worker),
        overview_(*parts_.engine, *parts_.worker) {}
  HttpApi(const HttpApi&) = delete;
  HttpApi& operator=(const HttpApi&) = delete;

  /// Whether `path` is or could be one of those above.
  [[nodiscard]] static bool Owns(std::string_view path) {
    return path == "/healthz" || path == "/metrics" || path.starts_with("/admin/");
  }
  /// Whether `path` is about one node of a cluster, so that no other can answer.
  [[nodiscard]] static bool IsAboutNode(std::string_view path);
  void Handle(front::net::HttpRequest request, front::net::HttpResponder responder) override;

  /// The result of /healthz. Before kReady and after it, other paths return 503.
  void SetPhase(Phase phase) { phase_ = phase; }
  /// While the disk is nearly full, /healthz returns 503 and all other paths work.
  void SetSpaceLow(bool is_low) { is_space_low_ = is_low; }

 private:
  using Request = front::net::HttpRequest;
  using Response = front::net::HttpResponse;

  /// The response for paths that do not need the engine, and for invalid requests.
  std::optional<Response> RespondAtOnce(const Request& request);
  Response Faults(const Request& request);
  Response FaultById(const Request& request, std::string_view id);
  void FaultOfQueue(const Request& request, front::net::HttpResponder responder);
  Response Health() const;
  /// Why the engine does not answer on this node of a cluster, or OK.
  Status CheckNodeReady() const;

  /// Limits the number of requests that wait for the engine. False: the request was refused.
  /// Otherwise `Done` must follow.
  bool AcquireSlot(front::net::HttpResponder* responder);
  void Done(front::net::HttpResponder* responder, Response response);
  /// `Done` as a function that owns the responder.
  std::function<void(Response)> AnswerWith(front::net::HttpResponder* responder);

  void Metrics(front::net::HttpResponder responder);
  void Explain(std::string_view name, front::net::HttpResponder responder);
  void Peek(const Request& request, front::net::HttpResponder responder);
  void DeadLetters(const Request& request, front::net::HttpResponder responder);
  void List(const Request& request, front::net::HttpResponder responder);
  void Cluster(const Request& request, front::net::HttpResponder responder);
  void Backup(const Request& request, front::net::HttpResponder responder);
  [[nodiscard]] Response MetricsPage(engine::Reply& queues, engine::Reply& messages) const;

  const Dependencies parts_;
  MessageExplainer messages_;
  Overview overview_;
  std::atomic<Phase> phase_ = Phase::kStarting;
  std::atomic<bool> is_space_low_ = false;
  std::atomic<int> open_ = 0;  // requests that wait for the engine
  std::atomic<bool> is_backup_running_ = false;
};

}  // namespace sluice::admin
