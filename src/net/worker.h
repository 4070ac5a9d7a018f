// SPDX-License-Identifier: Apache-2.0
#pragma once

// A server thread with its event loop and its connections.
//
// A worker shuts down in two steps. While it drains, clients are told to start no new requests, and
// connections close after their last one. When it stops, open calls and requests fail, and
// connections close after a short time to flush those errors. The thread exits when other threads
// have also completed their work for its calls.
//
// Threading: the public methods from any thread; the rest on the worker's thread.
// Ownership: owned by the server.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "net/connection.h"
#include "net/event_loop.h"
#include "net/grpc_call.h"
#include "net/http2_session.h"
#include "net/http_context.h"
#include "net/server_options.h"
#include "sluice/env/mutex.h"

namespace sluice::net {

/// State shared by the workers of a server.
struct WorkerGroup {
  WorkerGroup(const ServerOptions& all_options, GrpcMethods all_methods, HttpHandler* http_handler)
      : options(all_options),
        budget(all_options.memory_bytes_max, all_options.on_closed_for_memory),
        methods(std::move(all_methods)),
        handler(http_handler) {}

  const ServerOptions options;
  MemoryBudget budget;
  const GrpcMethods methods;
  HttpHandler* const handler;
  std::atomic<std::int64_t> http2_total = 0;
  std::atomic<std::int64_t> http1_total = 0;
  std::atomic<std::size_t> connections = 0;
  env::Mutex mutex;  // only for `all_closed`
  env::CondVar all_closed;
  std::atomic<int> pending_drain_notices = 0;  // workers that have not notified their clients
  std::function<void()> shed_memory;           // calls RequestShedding on every worker
};

class Worker final : private Connection::Owner, private LoopTask, private Timer {
 public:
  Worker(std::unique_ptr<EventLoop> loop, WorkerGroup* group);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  /// Requires: no worker of the group is running.
  ~Worker() override;

  void Start();
  /// Requires: BeginStop was not called.
  void Serve(IncomingConnection incoming);
  /// Includes connections that are still queued for the worker's thread.
  [[nodiscard]] std::size_t connections() const { return connection_count_; }
  /// While the budget is exceeded, closes the connections that exceed their fair share.
  void RequestShedding();
  /// Tells all clients to start no more requests. When all workers have done so, long-lived streams
  /// are ended (GrpcMethod::BeginDrain), so that clients reopen them on other connections.
  /// Until `acks_until`, HTTP/2 peers that have not acknowledged the notice may still start calls.
  void BeginDrain(env::MonotonicTime acks_until);
  /// Whether a peer may still start calls, as Server::Stop describes. Waits for the worker's
  /// thread. Requires: BeginStop was not called.
  [[nodiscard]] bool IsAwaitingDrainAcks();
  /// See Server::DismissClients.
  void DismissClients();
  /// Fails open requests and closes all connections. The thread exits when all work is done.
  void BeginStop();
  void Join() { thread_.join(); }

 private:
  struct Entry;
  enum class Phase : std::uint8_t { kServing, kDraining, kStopping };
  enum class Shedding : std::uint8_t { kNone, kScheduled, kRescheduled };

  std::unique_ptr<Session> MakeSession(Connection* connection) override;
  void OnEnd(Connection* connection) override;
  void OnMemoryExceeded() override;
  void Run() override;      // sheds memory
  void OnTimer() override;  // a drain or stop step timed out

  void Add(IncomingConnection incoming);
  void CountClosed();
  void ScheduleShedding();
  void DrainSessions();
  void CloseAll(bool with_session);
  void StopIfDone();

  const std::unique_ptr<EventLoop> loop_;
  WorkerGroup* const group_;
  GrpcContext grpc_;
  HttpContext http_;
  absl::flat_hash_map<Connection*, std::unique_ptr<Entry>> connections_;
  std::atomic<std::size_t> connection_count_ = 0;
  std::atomic<bool> is_shedding_posted_ = false;
  Shedding shedding_ = Shedding::kNone;
  Phase phase_ = Phase::kServing;
  env::MonotonicTime drain_acks_until_;
  std::thread thread_;
};

}  // namespace sluice::net
