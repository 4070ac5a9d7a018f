// SPDX-License-Identifier: Apache-2.0
#pragma once

// Returns a server in memory to its state after a start: POST /reset.
//
// Threading: any thread but the lane; blocks.

#include <string>
#include <vector>

#include "server/parts.h"
#include "sluice/status.h"

namespace sluice::server {

/// Returns the errors of declared resources that could not be created, as at the start.
/// Requires: context.memory_engine. Errors: UNAVAILABLE if the server is stopping.
StatusOr<std::vector<std::string>> ResetServer(Context& context, std::uint64_t* removed_count);

}  // namespace sluice::server
