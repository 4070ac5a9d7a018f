// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/job.h"

#include <algorithm>

namespace sluice::core {

Time Job::DueTime() const {
  Time due = absl::InfiniteFuture();
  if (progress.runs.empty() && definition->zone.ok()) return progress.next_occurrence.value_or(due);
  for (const JobRun& run : progress.runs) {
    if (run.attempt == 0) due = std::min(due, run.attempt_time);
  }
  return due;
}

std::optional<Time> Job::ScheduleTime() const {
  const auto awaits_retry = [](const JobRun& run) { return run.attempt == 0 && run.failures > 0; };
  return std::ranges::any_of(progress.runs, awaits_retry) ? DueTime() : progress.next_occurrence;
}

bool Job::has_open_attempt() const {
  return std::ranges::any_of(progress.runs, [](const JobRun& run) { return run.attempt != 0; });
}

std::size_t BytesOfJob(const JobDefinition& job) {
  std::size_t bytes = job.settings.description.size() + job.settings.schedule.size();
  if (job.request() != nullptr) return bytes + BytesOf(*job.request());
  for (const Header& each : job.message()->attributes)
    bytes += each.name.size() + each.value.size();
  return bytes + job.message()->data.size();
}

bool Job::is_failing() const {
  const bool has_failed = !progress.outcomes.empty() && progress.outcomes.back().status.code != 0;
  return !progress.is_paused && (has_failed || !definition->zone.ok());
}

}  // namespace sluice::core
