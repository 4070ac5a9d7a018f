// SPDX-License-Identifier: Apache-2.0
#include "dispatch/connection_pool.h"

#include <poll.h>

#include <iterator>
#include <utility>

#include "env/backoff.h"
#include "sluice/status.h"

namespace sluice::dispatch {
namespace {

/// Connections that were opened together must not all need a new handshake at the same time.
constexpr env::Jitter kAgeJitter = {0.75, 1};

/// A connection to a proxy serves all plain HTTP targets. Any other connection serves one route.
const void* PoolKey(const Route& route) {
  if (route.proxy != nullptr && !route.is_https) return route.proxy;
  return &route;
}

}  // namespace

bool ConnectionPool::Idle::IsUsable(env::MonotonicTime now) const {
  if (now >= expiry || now >= connection->retire_at) return false;
  if (connection->verification != nullptr && !connection->verification->IsValid(now)) return false;
  // Input on an idle connection means that the server is closing it. libcurl 7.88 would take a TLS
  // close_notify alert as a sign of life, and the request would fail.
  pollfd input{.fd = socket, .events = POLLIN};
  return ::poll(&input, 1, 0) == 0;
}

std::unique_ptr<PooledConnection> ConnectionPool::Take(const Route& route, env::MonotonicTime now) {
  const auto found = by_route_.find(PoolKey(route));
  if (found == by_route_.end()) return nullptr;
  std::vector<std::list<Idle>::iterator>& candidates = found->second;
  std::unique_ptr<PooledConnection> taken;
  while (taken == nullptr && !candidates.empty()) {
    if (candidates.back()->IsUsable(now)) taken = std::move(candidates.back()->connection);
    idle_.erase(candidates.back());
    candidates.pop_back();
  }
  if (candidates.empty()) by_route_.erase(found);
  return taken;
}

std::unique_ptr<PooledConnection> ConnectionPool::Create(std::shared_ptr<const Route> route,
                                                         env::MonotonicTime now) {
  ++created_;
  auto connection = std::make_unique<PooledConnection>();
  connection->share.reset(curl_share_init());
  CURLSH* const share = connection->share.get();
  SLUICE_CHECK(share != nullptr, "cannot create a libcurl share");
  curl_share_setopt(share, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT);
  // libcurl 7.88 scans its DNS cache after every request, so the addresses of a target go into a
  // cache of their own. Those of a proxy stay in the cache of the multi handle.
  if (route->proxy == nullptr) curl_share_setopt(share, CURLSHOPT_SHARE, CURL_LOCK_DATA_DNS);
  connection->route = std::move(route);
  connection->retire_at = env::After(now, kAgeJitter.Apply(options_.age_max, random_));
  return connection;
}

void ConnectionPool::Return(std::unique_ptr<PooledConnection> connection, int socket,
                            env::MonotonicTime now) {
  const void* const key = PoolKey(*connection->route);
  idle_.push_back({std::move(connection), socket, env::After(now, options_.idle_time_max)});
  by_route_[key].push_back(std::prev(idle_.end()));
  if (idle_.size() > options_.idle_connections_max) CloseOldest();
}

bool ConnectionPool::CloseOldest() {
  if (idle_.empty()) return false;
  const auto found = by_route_.find(PoolKey(*idle_.front().connection->route));
  found->second.erase(found->second.begin());
  if (found->second.empty()) by_route_.erase(found);
  idle_.pop_front();
  return true;
}

env::MonotonicTime ConnectionPool::CloseExpired(env::MonotonicTime now) {
  while (!idle_.empty() && idle_.front().expiry <= now) CloseOldest();
  return idle_.empty() ? env::MonotonicTime::max() : idle_.front().expiry;
}

}  // namespace sluice::dispatch
