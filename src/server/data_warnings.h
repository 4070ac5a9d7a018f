// SPDX-License-Identifier: Apache-2.0
#pragma once

// The warnings of `sluice serve --check` about the resources in the data directory. It reads the
// store but not the log, so it can miss the latest changes of a server that runs or has crashed.
//
// Threading: call it from one thread. It blocks, and neither locks nor writes a file.
// Failure: data that cannot be read gets no warning. A start reports it if it is damaged.

#include "env/file_system.h"
#include "server/settings.h"
#include "server/signing_file.h"
#include "telemetry/logging.h"

namespace sluice::server {

/// Warns of jobs that have left the configuration file, of queues whose entries conflict with their
/// stored settings, of subscriptions that have the default expiration of strict mode, and of dead
/// letter topics that keep nothing.
void WarnOfStoredResources(const Settings& settings, const SigningFile& signing,
                           env::FileSystem& files, telemetry::Logger& log);

}  // namespace sluice::server
