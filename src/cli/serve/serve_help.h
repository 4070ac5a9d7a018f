// SPDX-License-Identifier: Apache-2.0
#pragma once

// The help of `sluice serve`. Pure; any thread.

#include <string>

namespace sluice::cli {

/// The short help fits on one screen, and the other one has every flag.
[[nodiscard]] std::string ServeHelp(bool is_short);

}  // namespace sluice::cli
