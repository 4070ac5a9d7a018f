// SPDX-License-Identifier: Apache-2.0
#pragma once

// A gRPC and HTTP server for connections that the caller accepts. Each connection is pinned to the
// worker thread that has the fewest. All share one memory budget (memory_budget.h).
//
// Threading: any thread.
// Ownership: the handler, and everything that the methods refer to, outlive the server.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "net/grpc_handler.h"
#include "net/http.h"
#include "net/server_options.h"
#include "net/worker.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::net {

class Server {
 public:
  /// `handler` serves requests that are not gRPC calls. Without one they get status 415.
  /// Errors: UNAVAILABLE if the process is out of descriptors.
  static StatusOr<std::unique_ptr<Server>> Start(const ServerOptions& options, GrpcMethods methods,
                                                 HttpHandler* handler);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  ~Server() { Stop(); }

  /// Serves a connection. Requires: Stop was not called.
  void Serve(IncomingConnection incoming);
  /// Tells the connected clients to start no more requests (GOAWAY), and fails the open requests of
  /// those that an earlier call has told. New connections are served. Requires: Stop was not
  /// called.
  void DismissClients();
  /// Drains for at most `within`, then fails the remaining calls and requests and waits for their
  /// work. Unresponsive idle clients add at most three seconds. Idempotent; not thread-safe.
  /// `after_drain` may extend the drain by blocking.
  ///
  /// The drain also lasts up to `ack_wait`, counted from its start, while an HTTP/2 peer has
  /// neither acknowledged the GOAWAY nor closed, or an HTTP/1.1 connection has only just become
  /// idle. Such a peer may be about to start calls. This wait comes before `after_drain`, and only
  /// if `within` is not zero.
  void Stop(Duration within = absl::ZeroDuration(), const std::function<void()>& after_drain = {},
            Duration ack_wait = absl::ZeroDuration());

  [[nodiscard]] std::size_t connections() const { return group_.connections; }
  /// The total numbers of HTTP/2 and HTTP/1.1 connections.
  [[nodiscard]] std::int64_t http2_total() const { return group_.http2_total; }
  [[nodiscard]] std::int64_t http1_total() const { return group_.http1_total; }
  [[nodiscard]] std::int64_t closed_for_memory() const { return group_.budget.closed(); }
  /// The used part of `memory_bytes_max`.
  [[nodiscard]] std::size_t memory_bytes() const { return group_.budget.used(); }

 private:
  Server(const ServerOptions& options, GrpcMethods methods, HttpHandler* handler)
      : group_(options, std::move(methods), handler) {}

  WorkerGroup group_;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::atomic<std::size_t> next_worker_ = 0;
};

}  // namespace sluice::net
