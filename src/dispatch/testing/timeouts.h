// SPDX-License-Identifier: Apache-2.0
#pragma once

// How long the tests of this folder and their requests wait.

#include "sluice/time.h"

namespace sluice::dispatch {

/// Far longer than any test takes; reached only when a test fails.
inline constexpr Duration kTestTimeout = absl::Seconds(60);
/// For requests that must time out, but only after they have arrived, even if the machine stalls.
inline constexpr Duration kShortDeadline = absl::Seconds(3);
/// For waits that a stall may prolong without harm.
inline constexpr Duration kMoment = absl::Milliseconds(200);

}  // namespace sluice::dispatch
