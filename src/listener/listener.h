// SPDX-License-Identifier: Apache-2.0
#pragma once

// Accepts connections on all listening sockets, finds out which protocol they speak
// (pending_connections.h), and passes them to the sink.
//
// At the limit of open connections the listener stops accepting, and clients wait in the backlog of
// the kernel. When the process runs out of descriptors, connections are closed (net/acceptor.h).
//
// It has a thread of its own, so that clients that connect and say nothing cost the threads of the
// server no time, and new clients are accepted while these are busy.
//
// Threading: Start, Stop and stats() from any thread. The sink is called on the thread of the
// listener.
// Ownership: owns the listening sockets and the pending connections. The sink must outlive it.
// Failure: an error on a connection closes that connection; see stats().

#include <atomic>
#include <cstdint>
#include <memory>
#include <thread>
#include <vector>

#include "listener/connection.h"
#include "listener/pending_connections.h"
#include "net/acceptor.h"
#include "net/event_loop.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::listener {

struct ListenerOptions {
  /// Open connections of both protocols, including pending ones.
  int connections_max = 10'000;
  /// Connections whose protocol is not known yet. There may be more until `connections_max` is
  /// reached, because some clients open all their connections before they write to the first.
  int pending_max = 512;
  /// From accept until the protocol is known.
  Duration pending_deadline = absl::Seconds(10);
};

struct ListenSocket {
  net::UniqueFd fd;
  bool is_cleartext_allowed = true;
  bool is_tls_allowed = false;
  bool is_loopback = false;
};

/// Counters since start, except `open` and `pending`.
struct ListenerStats {
  std::int64_t accepted = 0;
  /// Connections on HTTP/2, and on HTTP/1.1. On TLS the handshake chooses, so these are the
  /// server's to count (server.h).
  std::int64_t grpc = 0;
  std::int64_t http1 = 0;
  std::int64_t closed_for_memory = 0;  ///< The server counts these too.
  std::int64_t refused = 0;  ///< Unknown protocol, or one that is not allowed on this socket.
  std::int64_t pending_expired = 0;  ///< Closed at the pending deadline.
  std::int64_t pending_evicted = 0;  ///< Closed because there were too many.
  std::int64_t pending_hung_up = 0;  ///< Closed by the peer.
  std::int64_t out_of_descriptors = 0;
  std::int64_t wakeups = 0;  ///< Iterations of the event loop.
  std::int64_t open = 0;
  std::int64_t pending = 0;
};

class Listener {
 public:
  /// Errors: UNAVAILABLE when the system has no more descriptors.
  static StatusOr<std::unique_ptr<Listener>> Start(std::vector<ListenSocket> sockets,
                                                   const ListenerOptions& options,
                                                   ConnectionSink* sink);
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;
  ~Listener() { Stop(); }

  /// Closes the listening sockets and all pending connections. Connections that were passed to the
  /// sink are not affected. The sink is not called after Stop returns. With `linger`, the clients
  /// that have already connected get so long for their first bytes.
  void Stop(Duration linger = absl::ZeroDuration());

  [[nodiscard]] ListenerStats stats() const;

 private:
  Listener(std::unique_ptr<net::EventLoop> loop, const ListenerOptions& options,
           ConnectionSink* sink);

  Status Add(ListenSocket socket);
  void Run();
  void Take(net::UniqueFd fd, const PendingConnections::Rules& rules, bool is_loopback);
  /// Pauses the sockets while no connection may be accepted.
  void Update();

  const std::unique_ptr<net::EventLoop> loop_;
  const std::shared_ptr<ConnectionPlaces> places_;
  PendingConnections pending_;
  std::vector<std::unique_ptr<net::Acceptor>> acceptors_;
  std::atomic<std::int64_t> accepted_ = 0;
  std::atomic<std::int64_t> out_of_descriptors_ = 0;
  std::thread thread_;
};

}  // namespace sluice::listener
