// SPDX-License-Identifier: Apache-2.0
#pragma once

// Starts this program anew in the same process, as a supervisor would after an exit: from the file
// that is at its path now, with the same arguments, variables and standard streams.
//
// Threading: any thread; all others end without notice.

#include "sluice/status.h"

namespace sluice::cli {

/// Returns only if it fails.
Status RestartProcess();

}  // namespace sluice::cli
