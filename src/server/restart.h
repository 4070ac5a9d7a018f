// SPDX-License-Identifier: Apache-2.0
#pragma once

// Re-executes this program in the same process, as a supervisor would after an exit: from the file
// that is now at its path, with the same arguments, environment and standard streams.
//
// Threading: any thread; all other threads are terminated.

#include "sluice/status.h"

namespace sluice::server {

/// Returns only if it fails.
Status RestartProcess();

}  // namespace sluice::server
