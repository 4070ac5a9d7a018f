// SPDX-License-Identifier: Apache-2.0
#pragma once

// backup.restore_if_empty: fills the empty data directory of a single server with the newest backup
// of its bucket. As on a node of a cluster, the backup is downloaded beside the data and installed
// only when it is whole (data_replacement.h), so after a crash the next start begins again.
//
// Threading: the server's thread. It blocks for as long as the bucket is unreachable.

#include <optional>

#include "server/failure.h"
#include "server/parts.h"

namespace sluice::server {

/// Leaves the directory empty only if the bucket has confirmed that it has no backups.
/// Requires: the directory is locked and has no data.
std::optional<Failure> RestoreAtStart(const Context& context);

/// Fails if the directory is outdated (outdated_data.h). If the bucket does not respond within a
/// few seconds, the server may start, and the schedule of backups warns later.
std::optional<Failure> RefuseOutdatedData(const Context& context);

}  // namespace sluice::server
