// SPDX-License-Identifier: Apache-2.0
#pragma once

// Replaces the content of a data directory with a copy, in steps that a crash may interrupt at any
// point (docs/format/journal.md). The directory itself stays, since it is often a mount point.
//
// Threading: one thread, which holds the lock of the directory.

#include <span>
#include <string>
#include <string_view>

#include "env/file_system.h"

namespace sluice::server {

/// The folder of a copy that is not committed yet.
inline constexpr std::string_view kIncomingName = "copy.incoming";

/// Returns an empty folder within `dir`, into which the caller writes the copy.
StatusOr<std::string> BeginReplacement(env::FileSystem& files, const std::string& dir);
Status AbandonReplacement(env::FileSystem& files, const std::string& dir);

/// Decides that the next start uses the copy, which must be durable. The old data is set aside in
/// the folder `aside` within `dir`. An empty name means that the node has no data to keep.
Status CommitReplacement(env::FileSystem& files, const std::string& dir, std::string_view aside);

/// Completes a committed replacement, and removes any other. `names` are the entries of `dir` that
/// make up its data. Requires: none of them is open.
Status FinishReplacement(env::FileSystem& files, const std::string& dir,
                         std::span<const std::string_view> names);

}  // namespace sluice::server
