// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /reset, which returns an in-memory server to the state it had after its start.
//
// Threading: any thread except the lane (the engine's thread). The function blocks.

#include <string>
#include <vector>

#include "server/parts.h"
#include "sluice/status.h"

namespace sluice::server {

/// Discards all data and creates the declared resources again. Returns an error message for each
/// resource that could not be created. Sets `removed_count` to the number of tasks, dead letters
/// and messages that were discarded.
/// Requires: context.memory_engine is set.
/// Errors: UNAVAILABLE if the server is stopping.
StatusOr<std::vector<std::string>> ResetServer(Context& context, std::uint64_t* removed_count);

}  // namespace sluice::server
