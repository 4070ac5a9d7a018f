// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps idle connections by destination, and decides when each one is closed.
//
// libcurl's own pool cannot close a connection on demand or on a timer, and searches all
// connections to a host for each request. Every connection therefore lives alone in a libcurl
// share. A transfer uses the connection by attaching to that share, and destroying the share closes
// the connection (docs/adr/0009).
//
// A few connections of each destination stay open beyond the idle time that is assumed to be safe.
// They show how long the destination keeps them, and are reused within that time (idle_limit.h).
//
// Threading: one thread, and never inside a callback of libcurl.
// Ownership: a connection belongs to its transfer from Take or Create until Return.

#include <curl/curl.h>

#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "dispatch/curl_reactor.h"
#include "dispatch/http_options.h"
#include "dispatch/route_cache.h"
#include "dispatch/tls_handshake.h"
#include "net/tls_context.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/system.h"

namespace sluice::dispatch {

struct PooledConnection {
  std::shared_ptr<const Route> route;
  /// No easy handle may be attached when the share is destroyed.
  std::unique_ptr<CURLSH, net::FreeWith<curl_share_cleanup>> share;
  std::shared_ptr<const Verification> verification;  // null without TLS
  env::MonotonicTime retire_at;
  env::MonotonicTime opened_at;
  int socket = -1;  // until libcurl has asked for one
  std::uint64_t completed_requests = 0;
  bool was_too_slow = false;  // the pool has aborted its TCP handshake
  /// How long it was idle before its request, if that exceeds the assumed limit; otherwise zero.
  Duration long_idle;
  /// Set while the pool must check on it: for its first request, after a long idle time, and while
  /// it may block its receiver.
  std::shared_ptr<PooledConnection*> trial;
};

class ConnectionPool {
 public:
  /// `reactor` outlives it.
  ConnectionPool(const ConnectionPoolOptions& options, CurlReactor* reactor)
      : options_(options), reactor_(*reactor) {}

  /// Returns the most recently used connection of `route` that is fit for a request, or null. A
  /// request that `is_last_attempt` does not risk one that a NAT may have dropped.
  [[nodiscard]] std::unique_ptr<PooledConnection> Take(const Route& route, bool is_last_attempt,
                                                       env::MonotonicTime now);
  /// Returns a connection that libcurl will open for its first request.
  [[nodiscard]] std::unique_ptr<PooledConnection> Create(std::shared_ptr<const Route> route,
                                                         env::MonotonicTime now);
  /// Aborts a new connection unless its address accepts it within two seconds. libcurl's connect
  /// timeout cannot do this, because it includes the TLS handshake and the proxy's tunnel.
  void LimitTcpHandshake(const PooledConnection& connection, env::MonotonicTime now);
  /// If the pool is full, this closes the connection that has been idle longest.
  void Return(std::unique_ptr<PooledConnection> connection, int socket, env::MonotonicTime now);

  /// Closes the connection that has been idle longest. Returns false if none is idle.
  bool CloseOldest();
  /// Closes the connections that have been idle too long, and checks on the requests that are on
  /// trial. Returns when it must be called again.
  env::MonotonicTime Maintain(env::MonotonicTime now);

  /// The number of calls to Create.
  [[nodiscard]] std::uint64_t created() const { return created_; }

 private:
  struct Idle {
    std::unique_ptr<PooledConnection> connection;
    env::MonotonicTime since;
    bool is_kept = false;  // it is in `kept_`
  };
  using Place = std::list<Idle>::iterator;
  struct Trial {
    env::MonotonicTime due;
    std::weak_ptr<PooledConnection*> connection;  // expires with the request
  };

  static void BeginTrial(PooledConnection& connection, env::MonotonicTime due,
                         std::deque<Trial>* trials);
  /// Whether the receiver has kept the connection open, which its destination's limit learns.
  bool Observe(const Idle& idle, env::MonotonicTime now);
  std::unique_ptr<PooledConnection> Remove(Place place);
  /// Moves the oldest of `recent_` to `kept_`, or closes it.
  void KeepOldestRecent(env::MonotonicTime now);
  void CloseKept(const Route& route);
  /// The connections of a route, the one that has been idle longest first. Remove invalidates it.
  [[nodiscard]] const std::vector<Place>& PlacesOf(const Route& route) const;

  const ConnectionPoolOptions options_;
  CurlReactor& reactor_;
  env::SystemRandom random_;
  std::uint64_t created_ = 0;
  // In these three, the connection that has been idle longest comes first.
  std::list<Idle> recent_;  // within the assumed limit
  std::list<Idle> kept_;
  absl::flat_hash_map<const void*, std::vector<Place>> by_route_;
  std::deque<Trial> tcp_handshakes_;
  std::deque<Trial> first_requests_;
  std::deque<Trial> late_reuses_;
  std::deque<Trial> short_watches_;
};

}  // namespace sluice::dispatch
