// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps idle connections by destination, and decides when each one is closed.
//
// libcurl's own pool cannot close a connection on demand or on a timer, and searches all
// connections to a host for each request. Every connection therefore lives alone in a libcurl
// share. A transfer uses the connection by attaching to that share, and destroying the share closes
// the connection (docs/adr/0009).
//
// Threading: one thread, and never inside a callback of libcurl.
// Ownership: a connection belongs to its transfer from Take or Create until Return.

#include <curl/curl.h>

#include <cstddef>
#include <list>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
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
};

class ConnectionPool {
 public:
  explicit ConnectionPool(const ConnectionPoolOptions& options) : options_(options) {}

  /// Returns the most recently used connection of `route` that is fit for a request, or null.
  [[nodiscard]] std::unique_ptr<PooledConnection> Take(const Route& route, env::MonotonicTime now);
  /// Returns a connection that libcurl will open for its first request.
  [[nodiscard]] std::unique_ptr<PooledConnection> Create(std::shared_ptr<const Route> route,
                                                         env::MonotonicTime now);
  /// If the pool is full, this closes the connection that has been idle longest.
  void Return(std::unique_ptr<PooledConnection> connection, int socket, env::MonotonicTime now);

  /// Closes the connection that has been idle longest. Returns false if none is idle.
  bool CloseOldest();
  /// Closes the connections that have been idle too long, and returns when the next one expires.
  env::MonotonicTime CloseExpired(env::MonotonicTime now);

  /// The number of calls to Create.
  [[nodiscard]] std::uint64_t created() const { return created_; }

 private:
  struct Idle {
    std::unique_ptr<PooledConnection> connection;
    int socket = -1;
    env::MonotonicTime expiry;

    [[nodiscard]] bool IsUsable(env::MonotonicTime now) const;
  };

  const ConnectionPoolOptions options_;
  env::SystemRandom random_;
  std::uint64_t created_ = 0;
  // In both containers, the connection that has been idle longest comes first.
  std::list<Idle> idle_;
  absl::flat_hash_map<const void*, std::vector<std::list<Idle>::iterator>> by_route_;
};

}  // namespace sluice::dispatch
