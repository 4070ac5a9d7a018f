// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements backup.restore_if_empty, which fills the empty data directory of a server outside a
// cluster with the newest backup in its bucket. As on a cluster node, the backup is downloaded
// beside the data and installed only when it is complete (data_replacement.h). After a crash, the
// next start therefore begins the restore again.
//
// Threading: call these functions on the thread that starts and stops the server. RestoreAtStart
// and TakeOverAtStart may block for as long as the bucket is unreachable.

#include <optional>

#include "server/backup/takeover.h"
#include "server/failure.h"
#include "server/parts.h"

namespace sluice::server {

/// Restores the newest backup. The server starts empty only if the bucket has confirmed that it has
/// no backups.
/// Requires: the directory is locked and has no data.
std::optional<Failure> RestoreAtStart(const Context& context);

/// Records in the bucket that this server takes over. A server that has just restored itself waits
/// for that. A server that had its data tries for five seconds, and otherwise starts with a
/// warning. BackupSchedule then adds the record later.
std::optional<Failure> TakeOverAtStart(const Context& context, Takeover& takeover);

/// Fails if the directory is outdated, which means that another copy of this server has written a
/// newer backup (outdated_data.h). If the bucket does not respond within five seconds, the server
/// is allowed to start, and BackupSchedule warns about outdated data later.
std::optional<Failure> RefuseOutdatedData(const Context& context);

}  // namespace sluice::server
