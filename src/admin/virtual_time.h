// SPDX-License-Identifier: Apache-2.0
#pragma once

// Admin calls that return the server's time and, with `--virtual-time`, advance it, so that tests
// need not wait for schedules and backoffs.
//
// Threading: the functions run on the I/O thread that received the request.

#include <optional>
#include <string_view>

#include "env/virtual_clock.h"
#include "net/http.h"
#include "responses/requests.h"
#include "sluice/env/clock.h"
#include "sluice/status.h"

namespace sluice::admin {

/// The furthest that one call may advance the clock. The limit also keeps times within the range
/// that the API can represent.
inline constexpr Duration kAdvanceMax = absl::Hours(24 * 3650);

struct ClockMove {
  Duration by;
  std::optional<Time> to;  // set if the caller gave a time and not a distance
};

/// Checks a request to move a clock that shows `now`.
/// Errors: INVALID_ARGUMENT, and FAILED_PRECONDITION for a time in the past.
StatusOr<ClockMove> ClockMoveOf(const requests::AdvanceTime& fields, Time now);
void MoveClock(env::VirtualClock& clock, const ClockMove& move);
/// Returns the error with which a server without a virtual clock refuses to move its time.
Status TimeIsReal();

/// Handles the GET request, whose response looks like {"now": ..., "virtual": true}.
[[nodiscard]] net::HttpResponse ShowTime(const env::Clock& clock, bool is_virtual);

/// Handles the POST request, whose body is {"by": "10s"} or {"to": "2030-01-31T10:00:00Z"}. If
/// `clock` is null, the server uses real time, and the call fails with PERMISSION_DENIED.
[[nodiscard]] net::HttpResponse AdvanceTime(env::VirtualClock* clock, std::string_view body);

}  // namespace sluice::admin
