// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes the name of a new file or folder durable, in a place that the user has chosen.

#include <string_view>

#include "env/file_system.h"

namespace sluice::env {

/// Syncs the folder that contains `path`, unless that is impossible: the user may be allowed to
/// write to the folder but not to read it, and some network file systems cannot sync a folder.
inline Status SyncNameIfPossible(FileSystem& files, std::string_view path) {
  const Status status = files.SyncDirectory(ParentPath(path));
  return absl::IsPermissionDenied(status) || absl::IsUnimplemented(status) ? Status() : status;
}

}  // namespace sluice::env
