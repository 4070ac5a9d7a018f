// SPDX-License-Identifier: Apache-2.0
#pragma once

// The types for points in time and for durations, and their conversions. Sluice stores and computes
// times as whole microseconds since the Unix epoch, which is the finest precision that its API
// promises. Nothing here reads a clock; for that, see sluice/env/clock.h.

#include <cstdint>

#include "absl/time/time.h"

namespace sluice {

using Time = absl::Time;
using Duration = absl::Duration;

/// Returns the number of whole microseconds since the Unix epoch, rounded towards the past. A time
/// that is out of range gives the smallest or largest std::int64_t.
[[nodiscard]] std::int64_t ToMicros(Time t);
[[nodiscard]] Time FromMicros(std::int64_t us);

[[nodiscard]] std::int64_t ToMicros(Duration d);
[[nodiscard]] Duration DurationFromMicros(std::int64_t us);

/// Rounds a time down to whole microseconds.
[[nodiscard]] Time FloorToMicros(Time t);
/// Rounds a duration towards zero to whole microseconds, so a negative duration is rounded up.
[[nodiscard]] Duration FloorToMicros(Duration d);
/// Rounds a time down to whole seconds, which is the precision of `Task.create_time` in Cloud
/// Tasks.
[[nodiscard]] Time FloorToSeconds(Time t);

}  // namespace sluice
