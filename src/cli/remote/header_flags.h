// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the values of `--header` for the request of a task.
//
// Threading: any thread.

#include <map>
#include <string>
#include <vector>

#include "sluice/status.h"

namespace sluice::cli {

/// Prints a warning for a name that looks like a misspelt header of Sluice.
/// Errors: INVALID_ARGUMENT unless each flag is NAME: VALUE.
StatusOr<std::map<std::string, std::string>> ParseHeaderFlags(
    const std::vector<std::string>& flags);

}  // namespace sluice::cli
