// SPDX-License-Identifier: Apache-2.0
#pragma once

// Admin calls that return the server's time and, with `--virtual-time`, advance it, so that tests
// need not wait for schedules and backoffs.
//
// Threading: only the HTTP thread advances the clock.

#include <string_view>

#include "env/virtual_clock.h"
#include "net/http.h"
#include "sluice/env/clock.h"

namespace sluice::admin {

/// For one call; also keeps times within the range of the API.
inline constexpr Duration kAdvanceMax = absl::Hours(24 * 3650);

/// GET: {"now": ..., "virtual": true}.
[[nodiscard]] net::HttpResponse ShowTime(const env::Clock& clock, bool is_virtual);

/// POST {"by": "10s"} or {"to": "2030-01-31T10:00:00Z"}. Null `clock`: the server uses real time,
/// and the call fails with PERMISSION_DENIED.
[[nodiscard]] net::HttpResponse AdvanceTime(env::VirtualClock* clock, std::string_view body);

}  // namespace sluice::admin
