// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rules for SLUICE_TOKEN_FILE that all client commands share: the token leaves this machine
// only over TLS, and a file that cannot be used is an error before the first call.
//
// Threading: any thread, while none changes the environment. Failure: INVALID_ARGUMENT for another
// machine without TLS, UNAVAILABLE for the file. Both name the variable.

#include <string>
#include <string_view>

#include "sluice/gcp/service_address.h"
#include "sluice/status.h"

namespace sluice::cli {

/// The token for `server`; empty if `token_file` is. `is_private`: the connection uses TLS or a
/// loopback address.
[[nodiscard]] StatusOr<std::string> ReadClientToken(const std::string& token_file,
                                                    std::string_view server, bool is_private);

/// For commands that leave sending the token to lib/gcp, which omits it in plaintext to other
/// machines and retries while the file is unreadable.
[[nodiscard]] Status CheckClientToken(const gcp::ServiceOptions& service);

}  // namespace sluice::cli
