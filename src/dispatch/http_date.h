// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses the dates in the headers Retry-After and Date.
//
// Threading: the function is pure, so any thread may call it.

#include <optional>
#include <string_view>

#include "sluice/time.h"

namespace sluice::dispatch {

/// Parses the three forms of RFC 9110 (5.6.7), and the default formats of programming languages
/// that receivers use instead, such as `Fri Jan 15 09:00:09 CET 2027`. The parts may come in any
/// order, as long as the month is a word. A date without a zone is in UTC. Returns nullopt if a
/// part is missing or unknown.
[[nodiscard]] std::optional<Time> ParseHttpDate(std::string_view text);

}  // namespace sluice::dispatch
