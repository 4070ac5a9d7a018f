// SPDX-License-Identifier: Apache-2.0
#pragma once

// Moves a job along its schedule as the system clock advances, is corrected, or gets other zone
// rules. All times are those of the system clock.
//
// Pure functions; any thread. While its zone is missing, a job stays where it is.

#include <optional>

#include "core/jobs/job.h"

namespace sluice::core {

/// After a smaller correction of the clock, no occurrence is repeated. Debian's cron has this
/// limit.
inline constexpr Duration kLargeCorrection = absl::Hours(3);
/// A run that begins later than this after its occurrence is late.
inline constexpr Duration kOnTimeWithin = absl::Seconds(10);

/// Makes the first occurrence after `now` the next one. The caller has dealt with earlier ones.
void ScheduleFrom(Time now, Job* job);

/// Recomputes the next occurrence of a stored job with the present zone rules. An occurrence that
/// was missed remains the next one.
void FollowZoneRules(Job* job);

/// Returns whether it has changed the job. `set_back` is zero if it is unknown, as at a start.
bool FollowCorrectedClock(Time now, Duration set_back, Job* job);

/// If the clock was wrong when it went back, and has now returned, the occurrences in between have
/// already had their runs. This passes over them.
void FollowReturnedClock(Time now, Job* job);

/// The occurrences up to `now` that have neither run nor been skipped, also of a paused job.
[[nodiscard]] std::optional<Occurrences> PassedOccurrences(const Job& job, Time now);

}  // namespace sluice::core
