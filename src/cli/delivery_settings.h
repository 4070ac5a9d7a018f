// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns the options for the connections of tasks and pushes into those of the HTTP client, and
// checks them at the start, where a mistake is easier to see than in failed attempts.

#include <functional>

#include "admin/server_options.h"
#include "dispatch/http_client.h"
#include "sluice/status.h"

namespace sluice::cli {

/// `read_variable` is getenv or a fake. Errors: INVALID_ARGUMENT with the key of the option.
StatusOr<dispatch::HttpClient::Options> LoadDeliverySettings(
    const admin::ServerOptions& options,
    const std::function<const char*(const char*)>& read_variable);

}  // namespace sluice::cli
