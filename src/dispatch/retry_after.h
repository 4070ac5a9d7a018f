// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the header Retry-After.
//
// Pure function; any thread.

#include <string_view>

#include "sluice/time.h"

namespace sluice::dispatch {

/// The delay that `value` asks for, rounded up to seconds. Besides the standard's seconds and HTTP
/// dates, it reads what real services send: fractions, durations such as `500ms`, RFC 3339, and
/// Unix times in seconds, milliseconds or smaller units. Anything else, and a time in the past,
/// gives zero.
[[nodiscard]] Duration ParseRetryAfter(std::string_view value, Time now);

}  // namespace sluice::dispatch
