// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps tasks and pushes away from the admin API. They come from a server's own address, so they
// would let any client act as a local user, for example to write a backup to any directory.
//
// The receiver checks, because a sender cannot know all addresses that lead to a node: other
// interfaces, published container ports, load balancers.
//
// Threading: pure.

#include <optional>
#include <string_view>

#include "dispatch/outbound_policy.h"
#include "net/http.h"

namespace sluice::admin {

/// The paths that Google's emulator has, too. No rule opens them to deliveries.
[[nodiscard]] inline bool IsEmulatorPath(std::string_view path) {
  return path == "/reset" || path == "/shutdown";
}

/// The response to a delivery that is denied; nothing for other requests.
[[nodiscard]] std::optional<net::HttpResponse> DenyDelivery(const net::HttpRequest& request,
                                                            const dispatch::OutboundPolicy& policy);

}  // namespace sluice::admin
