// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads a log to which another process may be appending.
//
// Threading: one thread. It blocks.

#include <string>

#include "log/log.h"

namespace sluice::log {

/// Calls `visit` for the frames after `applied`, up to the first one that is not complete yet. `fs`
/// must discard all changes, because they would repair a log that is in use.
/// Errors: those of Log::Open for damage before `applied`, and those of `visit`.
Status ReadGrowingLog(env::FileSystem& fs, const std::string& dir, const Options& options,
                      Position applied, const FrameVisitor& visit);

}  // namespace sluice::log
