// SPDX-License-Identifier: Apache-2.0
#pragma once

// Ends the process after a failed write or sync (ARCHITECTURE.md, rule 5).
//
// Threading: any thread.

#include <string_view>

#include "sluice/status.h"

namespace sluice::engine {

/// Prints the reason to standard error and ends the process with exit code 1. Runs no destructors,
/// because the state in memory is ahead of what can be made durable.
[[noreturn]] void EndProcess(std::string_view what, const Status& status);

inline void RequireOk(const Status& status, std::string_view what) {
  if (!status.ok()) EndProcess(what, status);
}

}  // namespace sluice::engine
