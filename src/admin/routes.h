// SPDX-License-Identifier: Apache-2.0
#pragma once

// The table of all HTTP routes outside the public APIs: verb, path, permission and handler. HttpApi
// dispatches by it, and access control gets its rules from it.
//
// Constant data; any thread.

#include <cstdint>
#include <span>
#include <string_view>
#include <variant>

#include "access/route_rule.h"
#include "admin/handlers.h"
#include "admin/shard_api.h"

namespace sluice::admin {

struct Route {
  enum Flags : std::uint8_t {
    kNone = 0,
    kNodeLocal = 1,     // concerns the node that receives it, so a standby does not forward it
    kAnyPhase = 2,      // also served while the server starts or stops
    kChecksBody = 4,    // the handler checks the body itself
    kAlwaysDenied = 8,  // by access control, like a request without a route
    kAudited = 16,      // changes something, and so appears in the audit log
  };

  access::RouteRule rule;
  /// Without a handler, HttpApi responds with 404.
  std::variant<std::monostate, handlers::Immediate, handlers::Deferred, handlers::Waiting> handler =
      {};
  int flags = kNone;
  /// If this is set, a shard passes a client's request to it instead of the handler. It asks all
  /// shards, on each of which the handler responds.
  std::variant<std::monostate, ShardApi::Merging, ShardApi::Waiting> across_shards = {};

  [[nodiscard]] bool has(Flags flag) const { return (flags & flag) != 0; }
};

/// The first route that matches a request applies.
[[nodiscard]] std::span<const Route> Routes();

/// For access control, which denies a request if this is null.
[[nodiscard]] const access::RouteRule* FindRouteRule(std::string_view verb, std::string_view path);

}  // namespace sluice::admin
