// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the HTTP paths outside the APIs need. Those of the APIs are in call_rules.h.
//
// Constant data; any thread.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "access/permission.h"

namespace sluice::access {

/// The largest body that these routes accept. A larger one names no resource.
inline constexpr std::size_t kRouteBodyBytesMax = std::size_t{64} * 1024;

struct RouteRule {
  /// Where the resource is that the call is about.
  enum class Resource : std::uint8_t {
    kServer,  // none: the role must be bound to `*`
    kPath,    // in the path, behind the prefix
    kBody,    // in the field `field` of the JSON body
    kProject  // the same for a project by its id; without one, the call is about all
  };

  std::string_view verbs;                     // "GET", or several: "POST DELETE"; GET includes HEAD
  std::string_view path;                      // a `*` at the end stands for any rest
  std::optional<Permission> permission = {};  // none: open to all
  Resource resource = Resource::kServer;
  std::string_view field = {};
};

// The first row that fits a request decides. A request without one is refused.
inline constexpr std::array kRouteRules{
    RouteRule{"GET", "/"},
    RouteRule{"GET", "/healthz"},
    RouteRule{"GET", "/.well-known/openid-configuration"},
    RouteRule{"GET", "/jwks"},
    // The pages have no data; what they show comes from the calls below and the APIs.
    RouteRule{"GET", "/ui*"},
    RouteRule{"GET", "/metrics", Permission("sluice.metrics.get")},
    RouteRule{"GET", "/admin/v1/explain/*", Permission("sluice.resources.explain"),
              RouteRule::Resource::kPath},
    RouteRule{"POST", "/admin/v1/overview", Permission("sluice.resources.overview"),
              RouteRule::Resource::kProject, "project"},
    RouteRule{"GET", "/admin/v1/history", Permission("sluice.resources.overview")},
    RouteRule{"POST", "/admin/v1/tasks:list", Permission("cloudtasks.tasks.list"),
              RouteRule::Resource::kBody, "queue"},
    RouteRule{"POST", "/admin/v1/messages:peek", Permission("sluice.messages.peek"),
              RouteRule::Resource::kBody, "subscription"},
    RouteRule{"POST", "/admin/v1/dead-letters:list", Permission("sluice.deadLetters.list"),
              RouteRule::Resource::kBody, "queue"},
    RouteRule{"POST", "/admin/v1/dead-letters:redrive", Permission("sluice.deadLetters.redrive"),
              RouteRule::Resource::kBody, "queue"},
    RouteRule{"POST", "/admin/v1/dead-letters:delete", Permission("sluice.deadLetters.delete"),
              RouteRule::Resource::kBody, "queue"},
    RouteRule{"GET", "/admin/v1/time", Permission("sluice.time.get")},
    RouteRule{"POST", "/admin/v1/time:advance", Permission("sluice.time.advance")},
    RouteRule{"GET", "/admin/v1/faults", Permission("sluice.faults.get")},
    RouteRule{"POST DELETE", "/admin/v1/faults", Permission("sluice.faults.update")},
    RouteRule{"DELETE", "/admin/v1/faults/*", Permission("sluice.faults.update")},
    RouteRule{"POST", "/admin/v1/faults:*", Permission("sluice.faults.update"),
              RouteRule::Resource::kBody, "queue"},
    RouteRule{"POST", "/admin/v1/backup", Permission("sluice.backups.create")},
    RouteRule{"GET", "/admin/v1/cluster", Permission("sluice.cluster.get")},
    RouteRule{"POST", "/admin/v1/cluster:*", Permission("sluice.cluster.update")},
};

/// Null when no row fits.
[[nodiscard]] const RouteRule* FindRoute(std::string_view verb, std::string_view path);

}  // namespace sluice::access
