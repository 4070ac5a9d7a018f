// SPDX-License-Identifier: Apache-2.0
#pragma once

// Updates when a job is next due. This is needed when the system clock advances or is corrected,
// and when the rules of its time zone change. An occurrence is a time at which the schedule is due.
// All times here are on the system clock. If a job's zone cannot be loaded, its schedule does not
// advance.
//
// Pure functions; any thread.

#include <optional>

#include "core/jobs/job.h"

namespace sluice::core {

/// If the clock is set back by less than this duration, no occurrence is repeated. Debian's cron
/// uses the same limit.
inline constexpr Duration kLargeCorrection = absl::Hours(3);
/// A run counts as late if it begins more than this long after its occurrence.
inline constexpr Duration kOnTimeWithin = absl::Seconds(10);

/// Schedules the job for its first occurrence after `now`.
/// Requires: the caller has run or skipped the earlier occurrences.
void ScheduleFrom(Time now, Job* job);

/// Recomputes the next occurrence of a stored job with the present zone rules. An occurrence that
/// was missed remains the next one.
void FollowZoneRules(Job* job);

/// Handles a clock that was set back. If the job has already worked through its schedule beyond
/// `now` (SchedulePosition), this reschedules the job from `now`. `set_back` is the size of the
/// correction, or zero if that is unknown, as it is at startup. Returns whether the job has
/// changed.
bool FollowCorrectedClock(Time now, Duration set_back, Job* job);

/// Handles a clock that was set back by mistake and has now jumped forward again. The occurrences
/// in between have already had their runs, so this moves the job past them.
void FollowReturnedClock(Time now, Job* job);

/// Returns the occurrences up to `now` that have been neither run nor skipped. This also works for
/// a paused job.
[[nodiscard]] std::optional<Occurrences> PassedOccurrences(const Job& job, Time now);

}  // namespace sluice::core
