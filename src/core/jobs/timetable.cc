// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/timetable.h"

#include <algorithm>

namespace sluice::core {
namespace {

void MoveTo(Time after, Job* job) {
  const JobDefinition& definition = *job->definition;
  JobProgress& progress = job->progress;
  SchedulePosition& position = *progress.position;
  position.after = after;
  position.offset = definition.zone->At(after).offset;
  position.after_max = std::max(position.after_max, after);
  progress.next_occurrence =
      progress.is_paused ? std::nullopt : definition.schedule.Next(after, *definition.zone);
  job->omitted = progress.next_occurrence ? definition.schedule.OmittedIn(
                                                after, *progress.next_occurrence, *definition.zone)
                                          : std::nullopt;
}

/// A record of version 1 has only the next occurrence, which was computed at one of its times.
Time GuessPosition(const Job& job) {
  const JobProgress& progress = job.progress;
  Time after = progress.user_update_time;
  if (!progress.outcomes.empty()) after = std::max(after, progress.outcomes.back().end_time);
  after = std::max(after, progress.last_attempt_time.value_or(after));
  if (!progress.next_occurrence) return after;
  if (const auto* rule = std::get_if<IntervalSchedule>(&job.definition->schedule.rule))
    return *progress.next_occurrence - rule->interval;
  return std::min(after, *progress.next_occurrence - absl::Seconds(1));
}

}  // namespace

void ScheduleFrom(Time now, Job* job) {
  if (job->progress.is_paused) {
    job->progress.next_occurrence.reset();
    job->omitted.reset();
  }
  if (!job->definition->zone.ok()) return;
  if (!job->progress.position) job->progress.position = {.after_max = now};
  const std::optional<Time>& last = job->progress.position->last_occurrence;
  MoveTo(last && !job->definition->schedule.is_interval() ? std::max(now, *last) : now, job);
}

void FollowZoneRules(Job* job) {
  const JobDefinition& definition = *job->definition;
  if (!definition.zone.ok()) return;
  std::optional<SchedulePosition>& position = job->progress.position;
  if (!position) {
    const Time after = GuessPosition(*job);
    position = {.after_max = after};
    if (job->progress.last_attempt_time)
      position->last_occurrence = std::min(after, *job->progress.last_attempt_time);
    return MoveTo(after, job);
  }
  if (definition.schedule.has_fixed_hours()) {
    // The position keeps its local time, so that the run of a day is neither repeated nor lost.
    const Duration shift =
        absl::Seconds(position->offset - definition.zone->At(position->after).offset);
    position->after += shift;
    position->after_max += shift;
    if (position->last_occurrence) *position->last_occurrence += shift;
  }
  MoveTo(position->after, job);
}

bool FollowCorrectedClock(Time now, Duration set_back, Job* job) {
  std::optional<SchedulePosition>& position = job->progress.position;
  if (!job->definition->zone.ok() || position->after <= now + kOnTimeWithin) return false;
  if (std::max(set_back, position->after - now) >= kLargeCorrection)
    position->last_occurrence.reset();
  const Time before = position->after;
  ScheduleFrom(now, job);
  return position->after != before;
}

void FollowReturnedClock(Time now, Job* job) {
  if (!job->definition->zone.ok()) return;
  SchedulePosition& position = *job->progress.position;
  if (position.after == position.after_max || now < position.after_max) return;
  const std::optional<Time> next =
      job->definition->schedule.Next(position.after, *job->definition->zone);
  if (next && *next <= position.after_max && *next < now - kOnTimeWithin)
    MoveTo(position.after_max, job);
}

std::optional<Occurrences> PassedOccurrences(const Job& job, Time now) {
  const JobDefinition& definition = *job.definition;
  if (!definition.zone.ok()) return std::nullopt;
  const std::optional<Time> first =
      job.progress.is_paused
          ? definition.schedule.Next(job.progress.position->after, *definition.zone)
          : job.progress.next_occurrence;
  if (!first || *first > now) return std::nullopt;
  return definition.schedule.From(*first, now, *definition.zone);
}

}  // namespace sluice::core
