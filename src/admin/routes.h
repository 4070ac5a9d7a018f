// SPDX-License-Identifier: Apache-2.0
#pragma once

// The table of all HTTP routes outside the public APIs. A route is one call of the admin API: a
// verb and a path, with the permission that the call needs and its handler. HttpApi uses the table
// to dispatch requests, and access control takes its rules from the table.
//
// Threading: the table is constant, so any thread may read it.

#include <cstdint>
#include <span>
#include <string_view>
#include <variant>

#include "access/route_rule.h"
#include "admin/handlers.h"
#include "admin/shards/shard_api.h"

namespace sluice::admin {

struct Route {
  enum Flags : std::uint8_t {
    kNone = 0,
    /// The route concerns the node that receives the request, so a standby does not forward it.
    kNodeLocal = 1,
    /// The route is also served while the server is starting or stopping.
    kAnyPhase = 2,
    /// The handler checks the request body itself, so HttpApi does not.
    kChecksBody = 4,
    /// With access control, the request is always denied, like a request for an unknown path.
    kAlwaysDenied = 8,
    /// The route changes something, so its requests appear in the audit log.
    kAudited = 16,
    /// The request body may have kAdminLargeBodyBytesMax.
    kLargeBody = 32,
    /// The route only catches calls that do not exist, so the manual does not list it.
    kCatchAll = 64,
  };

  /// What the call does, as docs/reference/admin-calls.md shows it.
  std::string_view purpose;
  access::RouteRule rule;
  /// Without a handler, HttpApi responds with 404.
  std::variant<std::monostate, handlers::Immediate, handlers::Stepped, handlers::Deferred,
               handlers::Waiting>
      handler = {};
  int flags = kNone;
  /// If this is set and the server is a shard, a client's request goes to this function instead of
  /// `handler`. The function sends the request to the shards, where `handler` responds to it.
  std::variant<std::monostate, ShardApi::Merging, ShardApi::Waiting> across_shards = {};

  [[nodiscard]] bool has(Flags flag) const { return (flags & flag) != 0; }
};

/// Returns all routes. The first route that matches a request applies.
[[nodiscard]] std::span<const Route> Routes();

/// Returns the access rule for a request. If the result is null, access control denies the request.
[[nodiscard]] const access::RouteRule* FindRouteRule(std::string_view verb, std::string_view path);

}  // namespace sluice::admin
