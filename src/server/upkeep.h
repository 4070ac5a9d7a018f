// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks the things that an operator has to renew or repeat: certificates, backups and reloaded
// files. It also has the helpers for backups that are requested through the admin API.
//
// Threading: any thread that may wait for the disk.

#include "server/parts.h"
#include "telemetry/metrics.h"

namespace sluice::server {

/// Records the time of a backup, as the modification time of an empty file in the data directory.
void RecordBackup(const Context& context);
[[nodiscard]] std::optional<Time> LastBackupTime(const Context& context);
/// Writes the next scheduled backup now, and returns its location. Blocks.
/// Errors: FAILED_PRECONDITION if `url` is not the server's backup.to.
StatusOr<std::string> WriteBackupToBucket(const Context& context, const std::string& url);

/// Verifies a backup that an operator has requested. A damaged backup is reported with DATA_LOSS
/// but kept, since it may be all that the operator can get.
Status VerifyRequestedBackup(const Context& context, const std::string& dir);

/// Returns when this node's sweep for the last erasure is due, or nothing if it has no disk.
[[nodiscard]] std::optional<Time> NextSweepTime(const Context& context);

/// Without `may_use_disk`, leaves out the values that come from files or from the store.
[[nodiscard]] telemetry::UpkeepStats ReadUpkeep(const Context& context, bool may_use_disk);

/// Checks that the file of token signing keys is intact (dispatch::KeyRing::CheckFile). Always
/// succeeds on a cluster node, which keeps the keys in its store.
/// Requires: the server has a data directory.
Status CheckKeyFile(const Context& context);

}  // namespace sluice::server
