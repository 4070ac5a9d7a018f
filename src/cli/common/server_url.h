// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns the value of `--server` into a URL.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::cli {

inline constexpr std::string_view kPlainHttp = "http://";

/// The URL of `server` without a path. An address that is not a URL must have a port, because the
/// default of HTTP is not ours. Errors: INVALID_ARGUMENT.
[[nodiscard]] StatusOr<std::string> BaseUrl(std::string_view server);

}  // namespace sluice::cli
