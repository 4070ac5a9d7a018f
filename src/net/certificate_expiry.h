// SPDX-License-Identifier: Apache-2.0
#pragma once

// Pure function; any thread.

#include <optional>
#include <string_view>

#include "absl/time/time.h"

namespace sluice::net {

/// When the first of the certificates in `pem` expires; nullopt if it has none.
[[nodiscard]] std::optional<absl::Time> CertificateExpiry(std::string_view pem);

}  // namespace sluice::net
