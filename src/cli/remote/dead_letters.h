// SPDX-License-Identifier: Apache-2.0
#pragma once

// Prints a dead letter for `sluice tasks show` and `sluice tasks dead-letters show`.
//
// Threading: blocks the calling thread.

#include <string>

#include "sluice/status.h"

namespace sluice::cli {

/// Prints a dead letter with its request and attempts.
Status ShowDeadLetter(const std::string& server, const std::string& queue, const std::string& id,
                      bool is_json);

}  // namespace sluice::cli
