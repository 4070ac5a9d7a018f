// SPDX-License-Identifier: Apache-2.0
#pragma once

// The permission that an HTTP route outside the public APIs needs. The rules are a column of the
// route table in admin/routes.cc; those of the APIs are in call_rules.h.
//
// Plain values; any thread.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "access/permission.h"

namespace sluice::access {

/// The largest body that any of these routes accepts. A larger one names no resource.
inline constexpr std::size_t kRouteBodyBytesMax = std::size_t{4} << 20;

struct RouteRule {
  /// Where a request names the resource on which it needs the permission.
  enum class Resource : std::uint8_t {
    kServer,   // nowhere: the role must be bound to `*`
    kPath,     // in the part of the path that `*` matches
    kBody,     // in `field` of the JSON body
    kProject,  // the same, as a project id; without one, the request concerns all projects
    kCaller,   // nowhere: it concerns the caller, who needs to be authenticated but no permission
  };

  std::string_view verb;                      // GET includes HEAD
  std::string_view path;                      // a trailing `*` matches any suffix
  std::optional<Permission> permission = {};  // none: open to all, except for kCaller
  Resource resource = Resource::kServer;
  std::string_view field = {};

  [[nodiscard]] constexpr bool is_open_to_all() const {
    return !permission && resource != Resource::kCaller;
  }
  [[nodiscard]] constexpr bool MatchesVerb(std::string_view method) const {
    return verb == (method == "HEAD" ? "GET" : method);
  }
  [[nodiscard]] constexpr bool MatchesPath(std::string_view requested) const {
    if (!path.ends_with('*')) return requested == path;
    return requested.starts_with(path.substr(0, path.size() - 1));
  }
};

}  // namespace sluice::access
