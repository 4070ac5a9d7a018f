// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice serve --check`: finds what would keep a server from starting with these settings. It
// binds no port, opens no connection, and neither locks nor writes a file, so it can run beside
// the server. It therefore cannot find a port in use, damaged data or an unreachable broker.
//
// Threading: one thread; blocks.

#include <vector>

#include "env/file_system.h"
#include "server/failure.h"
#include "server/settings.h"
#include "sluice/env/clock.h"
#include "telemetry/logging.h"

namespace sluice::server {

/// Logs the warnings of a start, and returns its failures.
std::vector<Failure> CheckStart(const Settings& settings, env::FileSystem& files, env::Clock& clock,
                                telemetry::Logger& log);

}  // namespace sluice::server
