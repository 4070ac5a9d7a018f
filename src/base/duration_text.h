// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses the durations of flags, settings, filters and the admin API.
//
// Pure function; any thread.

#include <optional>
#include <string_view>

#include "sluice/time.h"

namespace sluice {

/// A number and a unit, or several in a row: `250ms`, `1.5h`, `1d12h`. Units: ns, us, ms, s, m, h,
/// d (24 hours). Only `0` needs no unit. The result may be negative (`-1s`) or infinite (`inf`), so
/// callers check its range.
[[nodiscard]] std::optional<Duration> ParseDurationText(std::string_view text);

}  // namespace sluice
