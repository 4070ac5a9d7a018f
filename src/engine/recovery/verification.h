// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads stored data so that its checksums are tested. It changes nothing, and a server may be using
// the data meanwhile, except where noted.
//
// Threading: any thread; it blocks. Failure: DATA_LOSS for damage; the errors of the callbacks.

#include <cstdint>
#include <functional>
#include <string>

#include "env/file_system.h"
#include "store/store.h"

namespace sluice::engine {

/// Called with the number of bytes that are about to be read. It may wait, and an error ends the
/// work.
using Pace = std::function<Status(std::uint64_t bytes)>;

/// Tests the messages in the log that a subscription, snapshot or topic still needs, in the
/// segments from `first_segment` on. For earlier ones, it tests only that their segment exists. The
/// error names the topic.
Status VerifyMessages(const store::Store& store, env::FileSystem& files, const std::string& log_dir,
                      std::uint32_t first_segment, const Pace& pace);

/// Tests that a start can open the log of the backup in `dir`, whose store is `store`.
Status VerifyLogOpens(const store::Store& store, env::FileSystem& files, const std::string& dir);

}  // namespace sluice::engine
