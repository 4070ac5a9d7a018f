// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stops deliveries (task attempts and pushes) from calling the admin API. Deliveries come from a
// server's own address, so without this guard any client could use them to act as a local user, for
// example to write a backup to any directory.
//
// The node that receives the request makes the check, because a sender cannot know all addresses
// that lead to a node, such as other interfaces, published container ports and load balancers.
//
// Threading: the functions are pure, so any thread may call them.

#include <optional>
#include <string_view>

#include "dispatch/outbound_policy.h"
#include "net/http.h"

namespace sluice::admin {

/// Whether `path` is /reset or /shutdown, the two admin paths that Google's emulator also has.
/// Deliveries may never call these paths, even if the operator's rules (dispatch/outbound_policy.h)
/// let them call the rest of the admin API.
[[nodiscard]] inline bool IsEmulatorPath(std::string_view path) {
  return path == "/reset" || path == "/shutdown";
}

/// Returns a 403 response if `request` is a delivery that may not call its path. Returns nullopt
/// for all other requests.
[[nodiscard]] std::optional<net::HttpResponse> DenyDelivery(const net::HttpRequest& request,
                                                            const dispatch::OutboundPolicy& policy);

}  // namespace sluice::admin
