// SPDX-License-Identifier: Apache-2.0
#pragma once

// Restarts this program within the same process, with the effect that a supervisor's restart would
// have. It executes the file that is now at the program's path, with the same arguments,
// environment and standard streams. It adds one variable, which marks the restart. A flag would
// stop an older binary.
//
// Threading: any thread may call it. The restart terminates all other threads.

#include "sluice/status.h"

namespace sluice::server {

/// Returns only if it fails.
Status RestartProcess();

/// Whether this program was started by RestartProcess.
[[nodiscard]] bool HasRestarted();

}  // namespace sluice::server
