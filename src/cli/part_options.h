// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of the server's parts, from those of the server.
//
// Threading: pure functions.

#include <cstddef>
#include <string>
#include <vector>

#include "admin/server_options.h"
#include "dispatch/http_client.h"
#include "dispatch/target.h"
#include "front/net/server.h"

namespace sluice::cli {

[[nodiscard]] dispatch::HttpClient::Options DispatchOptions(dispatch::HttpClient::Options delivery,
                                                            std::size_t in_flight_max);
[[nodiscard]] dispatch::TargetOptions TargetOptions(const admin::ServerOptions& options);
[[nodiscard]] front::net::ServerOptions NetOptions(const admin::ServerOptions& options,
                                                   int connections_max);

/// The methods that fault rules may name.
[[nodiscard]] std::vector<std::string> FaultMethodNames();

}  // namespace sluice::cli
