// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks stored data for damage by reading it and testing its checksums. These functions change
// nothing, so a server may be using the data meanwhile.
//
// Threading: any thread may call them. They block.
// Failure: damage is reported as DATA_LOSS. Errors of the callback are passed on.

#include <cstdint>
#include <functional>
#include <string>

#include "env/file_system.h"
#include "store/store.h"

namespace sluice::engine {

/// Throttles a check. It is called with the number of bytes that are about to be read, and may
/// wait. If it returns an error, the check ends.
using Pace = std::function<Status(std::uint64_t bytes)>;

/// Checks the messages in the log that a subscription, snapshot or topic still needs. It reads the
/// messages in segments from `first_segment` on. For earlier messages, it checks only that their
/// segment exists. An error for damage names the topic.
Status VerifyMessages(const store::Store& store, env::FileSystem& files, const std::string& log_dir,
                      std::uint32_t first_segment, const Pace& pace);

/// Checks that a starting server could open the log of the backup in `dir`. `store` is the store of
/// that backup.
Status VerifyLogOpens(const store::Store& store, env::FileSystem& files, const std::string& dir);

}  // namespace sluice::engine
