// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lets a NOT_FOUND error carry the name of the missing resource. A command can name several
// resources, so its caller could not otherwise tell which one is missing.
//
// Threading: any thread may call these functions.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::core {

[[nodiscard]] Status WithMissingName(Status error, std::string_view name);

/// Returns an empty string if the error carries no name.
[[nodiscard]] std::string MissingNameOf(const Status& error);

}  // namespace sluice::core
