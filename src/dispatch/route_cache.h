// SPDX-License-Identifier: Apache-2.0
#pragma once

// Caches for each origin its proxy, its TLS session, and the decision of the outbound policy. A
// request on a reused connection thus costs one hash lookup, however many rules there are.
//
// The host comes from libcurl's own URL parser, so the policy sees the host that libcurl contacts.
//
// Threading: one thread. Ownership: a route remains valid after the cache has dropped it; its proxy
// belongs to the cache.

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "dispatch/host_pattern.h"
#include "dispatch/http_options.h"
#include "dispatch/idle_limit.h"
#include "dispatch/lru_cache.h"
#include "dispatch/outbound_policy.h"
#include "dispatch/proxy_table.h"
#include "dispatch/reuse_guard.h"
#include "dispatch/tls_handshake.h"

namespace sluice::dispatch {

struct Route {
  Destination destination;
  std::string host;  // as it is resolved, which includes a final dot
  bool is_https = false;
  const HttpProxy* proxy = nullptr;  // null: direct
  /// Why no request can be sent.
  std::optional<std::string> failure;
  /// With a proxy and a host name: until when `failure` reflects the addresses of the name.
  std::optional<std::chrono::steady_clock::time_point> lookup_expiry;
  /// That lookup found addresses, and OutboundPolicy::ExposesResponses holds for each.
  bool has_exposed_addresses = false;
  std::shared_ptr<SavedSession> tls_session = std::make_shared<SavedSession>();
  mutable IdleLimit idle_limit = {};
  ReuseGuard reuse = {};

  /// Whether the name must be resolved and checked before a request goes to the proxy.
  [[nodiscard]] bool NeedsLookup() const {
    return lookup_expiry.has_value() && *lookup_expiry <= std::chrono::steady_clock::now();
  }
};

class RouteCache {
 public:
  RouteCache(OutboundPolicy policy, ProxyTable proxies,
             std::size_t routes_max = HttpClientOptions().destinations_max);

  [[nodiscard]] std::shared_ptr<Route> Find(std::string_view url);

  [[nodiscard]] const OutboundPolicy& policy() const { return policy_; }
  [[nodiscard]] std::size_t size() const { return routes_.size(); }

 private:
  [[nodiscard]] Route MakeRoute(const std::string& origin) const;

  const OutboundPolicy policy_;
  const ProxyTable proxies_;
  LruCache<std::shared_ptr<Route>> routes_;
};

}  // namespace sluice::dispatch
