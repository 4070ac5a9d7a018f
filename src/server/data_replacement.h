// SPDX-License-Identifier: Apache-2.0
#pragma once

// Replaces the content of a data directory with a copy, in steps that a crash may interrupt at any
// point (docs/format/journal.md). The copy is first written into a subfolder, then committed, which
// marks it as complete, and finally installed in place of the old data. The directory itself stays,
// since it is often a mount point.
//
// Threading: call these functions from one thread, while holding the lock of the directory.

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

/// Commits the copy, so that the next start installs it. That start moves the old data to the
/// folder `aside` within `dir`. Pass an empty `aside` if the node has no data worth keeping.
/// Requires: the copy is durable.
Status CommitReplacement(env::FileSystem& files, const std::string& dir, std::string_view aside);

/// Installs a committed copy, and removes a copy that was not committed. `names` lists the entries
/// of `dir` that make up its data.
/// Requires: none of these entries is open.
Status FinishReplacement(env::FileSystem& files, const std::string& dir,
                         std::span<const std::string_view> names);

}  // namespace sluice::server
