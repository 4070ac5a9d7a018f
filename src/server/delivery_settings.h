// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts the server's options for outbound connections into options for the HTTP client. The
// options are validated at startup, where a mistake is easier to notice than in failed attempts.

#include <functional>

#include "config/server_options.h"
#include "dispatch/http_client.h"
#include "sluice/status.h"

namespace sluice::server {

/// `read_variable` is getenv, or a fake in tests.
/// Errors: INVALID_ARGUMENT, with a message that names the option.
StatusOr<dispatch::HttpClient::Options> LoadDeliverySettings(
    const config::ServerOptions& options,
    const std::function<const char*(const char*)>& read_variable);

}  // namespace sluice::server
