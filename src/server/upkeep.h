// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state of what an operator has to renew or repeat: certificates, backups and reloaded files.
//
// Threading: any thread that may wait for the disk.

#include "server/parts.h"
#include "telemetry/metrics.h"

namespace sluice::server {

/// Records the time of a backup, as the modification time of an empty file in the data directory.
void RecordBackup(const Context& context);
[[nodiscard]] std::optional<Time> LastBackupTime(const Context& context);
/// Writes the next scheduled backup now, if `url` is backup.to. Returns where it is. Blocks.
StatusOr<std::string> WriteBackupToBucket(const Context& context, const std::string& url);

/// A damaged backup is kept, since it may be all that the operator can get.
Status VerifyRequestedBackup(const Context& context, const std::string& dir);

[[nodiscard]] telemetry::UpkeepStats ReadUpkeep(const Context& context);

/// As dispatch::KeyRing::CheckFile. Requires: the server has a data directory.
Status CheckKeyFile(const Context& context);

}  // namespace sluice::server
