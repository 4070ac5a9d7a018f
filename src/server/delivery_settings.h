// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts the options for outbound connections to those of the HTTP client. Validates them at
// startup, where a mistake is easier to see than in failed attempts.

#include <functional>

#include "config/server_options.h"
#include "dispatch/http_client.h"
#include "sluice/status.h"

namespace sluice::server {

/// `read_variable` is getenv or a fake. Errors: INVALID_ARGUMENT with the key of the option.
StatusOr<dispatch::HttpClient::Options> LoadDeliverySettings(
    const config::ServerOptions& options,
    const std::function<const char*(const char*)>& read_variable);

}  // namespace sluice::server
