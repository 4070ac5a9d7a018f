// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses the Retry-After header of a response.
//
// Threading: the function is pure, so any thread may call it.

#include <string_view>

#include "sluice/time.h"

namespace sluice::dispatch {

/// Returns the delay that `value` asks for, rounded up to whole seconds. Besides the seconds and
/// HTTP dates of the standard, the function reads what real services send: fractions, durations
/// such as `500ms`, RFC 3339 times, and Unix times in seconds, milliseconds or smaller units. It
/// returns zero for anything else, and for a time in the past.
[[nodiscard]] Duration ParseRetryAfter(std::string_view value, Time now);

}  // namespace sluice::dispatch
