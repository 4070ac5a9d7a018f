// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tests that a server could start on a backup in a folder, and that all data which it would need is
// intact. The backup is not changed.
//
// Threading: any thread; it blocks. Failure: DATA_LOSS for damage; the errors of `pace`.

#include <memory>
#include <set>
#include <string>

#include "engine/recovery/verification.h"
#include "env/file_system.h"

namespace sluice::server {

/// `verified` has the names, relative to `dir`, of complete files that need not be read again.
Status VerifyBackup(env::FileSystem& files, const std::string& dir, const engine::Pace& pace,
                    const std::set<std::string>& verified = {});

/// It can only be read.
StatusOr<std::unique_ptr<store::Store>> OpenStoreOfBackup(const std::string& dir);

}  // namespace sluice::server
