// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice queues keys`: the backlog, rate and open attempts of each key of a queue.
//
// Threading: blocks the calling thread. Failure: as CallAdmin.

#include <cstdint>
#include <string>

#include "sluice/status.h"

namespace sluice::cli {

/// Prints one key with the full reason why it waits or, if `key` is empty, up to `limit` keys.
Status PrintQueueKeys(const std::string& server, const std::string& queue, const std::string& key,
                      std::uint64_t limit, bool is_json);

}  // namespace sluice::cli
