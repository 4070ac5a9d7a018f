// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tests that a server could start on a backup in a folder, and that all data which it would need is
// intact. The backup is not changed.
//
// Threading: any thread. The functions block.
// Failure: DATA_LOSS if the backup is damaged. An error from `pace`, the callback that limits the
// rate of reading, ends the check and is returned.

#include <memory>
#include <set>
#include <string>

#include "engine/recovery/verification.h"
#include "env/file_system.h"

namespace sluice::server {

/// `verified` lists files that are already known to be intact and need not be read again. Their
/// names are relative to `dir`.
Status VerifyBackup(env::FileSystem& files, const std::string& dir, const engine::Pace& pace,
                    const std::set<std::string>& verified = {});

/// Opens the store of the backup in `dir` for reading only.
StatusOr<std::unique_ptr<store::Store>> OpenStoreOfBackup(const std::string& dir);

}  // namespace sluice::server
