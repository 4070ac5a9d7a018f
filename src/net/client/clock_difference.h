// SPDX-License-Identifier: Apache-2.0
#pragma once

// Detects clock skew as a reason for rejected credentials: signed tokens and requests are valid
// only within a few minutes of the server's time.
//
// Threading: a pure function.

#include <string>
#include <string_view>

#include "sluice/time.h"

namespace sluice::net {

/// A suffix for an error message, such as `; this machine's clock is 2h ahead of the server's`.
/// `date` is the response's Date header. Empty if that is invalid, or below five minutes of skew.
[[nodiscard]] std::string ClockDifference(std::string_view date, Time now);

}  // namespace sluice::net
