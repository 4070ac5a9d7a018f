// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/job.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <memory>
#include <numeric>
#include <tuple>
#include <utility>

#include "admin/explain/task.h"
#include "base/value_text.h"
#include "core/jobs/timetable.h"

namespace sluice::admin {
namespace {

constexpr std::size_t kJobRunsForecast = 5;

std::string JobOutcomeText(const core::JobOutcome& outcome, const core::SharedResponse& response,
                           ResponseAccess access) {
  if (outcome.http_status != 0) return DescribeResponse(outcome.http_status, response, access);
  return outcome.status.code == 0 ? "published" : outcome.status.message;
}

std::pair<const char*, std::string> JobStatusAndSummary(const core::Job& job) {
  const Time due = job.DueTimeOnClock(job.copied_at);
  const core::JobProgress& progress = job.progress;
  if (progress.is_paused)
    return {"PAUSED", "the job does not run until it is resumed with `sluice jobs resume`"};
  if (const auto& zone = job.definition->zone; !zone.ok())
    return {"FAILING", fmt::format("the job cannot be scheduled: {}", Message(zone.status()))};
  if (job.is_stopped_for_disk && due <= job.copied_at.clock)
    return {"OVERDUE", fmt::format("an attempt has been due since {}, but {}", TimeText(due),
                                   kStoppedForDisk)};
  if (due < job.copied_at.clock - core::kOnTimeWithin) {
    return {"OVERDUE",
            fmt::format(
                "an attempt has been due since {}; either deliveries are held (--hold-deliveries), "
                "or {}",
                TimeText(due),
                job.definition->message() != nullptr
                    ? "the server has no room for messages, usually because its disk is nearly full"
                    : "the server has as many requests in flight as limits.in_flight_max allows")};
  }
  if (job.has_open_attempt()) return {"RUNNING", "an attempt is waiting for the target's response"};
  if (std::ranges::any_of(progress.runs, &core::JobRun::is_interrupted)) {
    return {"RUNNING",
            fmt::format("a restart or failover interrupted an attempt; the target may still be "
                        "working on it, so it is not repeated before {}",
                        TimeText(due))};
  }
  if (!job.is_failing()) return {"SCHEDULED", "the job is waiting for its next run"};
  const std::string cause = JobOutcomeText(progress.outcomes.back(), {}, ResponseAccess::kDenied);
  if (!progress.runs.empty()) {
    return {"FAILING", fmt::format("the last attempt failed ({}); the next one is due at {}", cause,
                                   TimeText(due))};
  }
  const std::uint64_t count = progress.consecutive_failures;
  if (count == 0) {
    return {"FAILING",
            fmt::format("the last attempt failed ({}), and a pause cancelled its run", cause)};
  }
  return {"FAILING", fmt::format("the last {} failed ({})",
                                 count > 1 ? fmt::format("{} runs", count) : "run", cause)};
}

/// With the offset of the job's zone, so that the times look like its schedule.
std::vector<std::string> NextJobRuns(const core::JobDefinition& job, std::optional<Time> next,
                                     Time now, std::size_t count) {
  std::vector<std::string> times;
  for (; next && job.zone.ok(); next = job.schedule.Next(std::max(*next, now), *job.zone)) {
    times.push_back(absl::FormatTime(absl::RFC3339_sec, *next, *job.zone));
    if (times.size() == count) break;
  }
  return times;
}

/// Only a pause ends a run that has neither succeeded nor failed.
std::uint64_t CountCancelledRuns(const core::JobProgress& progress) {
  return progress.runs_begun - progress.runs_succeeded - progress.runs_failed -
         progress.runs.size();
}

/// Includes the skips of a pause or of retries, which are recorded only when those end.
std::vector<core::JobSkip> SkipsOf(core::Job job) {
  const auto is_retried = [](const core::JobRun& run) { return run.failures > 0; };
  const bool is_paused = job.progress.is_paused;
  if (is_paused || std::ranges::any_of(job.progress.runs, is_retried)) {
    core::FollowReturnedClock(job.copied_at.clock, &job);
    if (const auto passed = core::PassedOccurrences(job, job.copied_at.clock)) {
      job.progress.skips.push_back(
          {is_paused ? core::SkipReason::kPaused : core::SkipReason::kOverlap, *passed});
    }
  }
  return std::move(job.progress.skips);
}

}  // namespace

responses::Job JobRow(const core::Job& job) {
  const Time now = job.copied_at.clock;
  const auto& skipped = job.progress.skipped;
  const core::JobSettings& settings = job.definition->settings;
  responses::Job row{
      .name = job.name,
      .now = TimeText(now),
      .description = settings.description,
      .schedule = settings.schedule,
      .time_zone = settings.time_zone.empty() ? "UTC" : settings.time_zone,
      .next_runs = NextJobRuns(*job.definition, job.progress.next_occurrence, now, 1),
      .runs_succeeded = job.progress.runs_succeeded,
      .runs_failed = job.progress.runs_failed,
      .runs_skipped = std::reduce(skipped.begin(), skipped.end())};
  if (const std::uint64_t cancelled = CountCancelledRuns(job.progress); cancelled > 0)
    row.runs_cancelled = cancelled;
  if (const auto& all = job.progress.outcomes; !all.empty() && all.back().status.code != 0)
    row.last_failure_time = TimeText(all.back().end_time);
  std::tie(row.status, row.summary) = JobStatusAndSummary(job);
  if (const core::HttpRequest* const request = job.definition->request()) {
    row.method = core::MethodName(request->method);
    row.url = request->url;
  } else {
    row.topic = job.definition->message()->topic;
  }
  if (const auto& time = job.progress.last_success_time) row.last_success_time = TimeText(*time);
  return row;
}

responses::Job JobExplanation(const core::Job& job, ResponseAccess access) {
  const Time now = job.copied_at.clock;
  responses::Job result = JobRow(job);
  result.next_runs =
      NextJobRuns(*job.definition, job.progress.next_occurrence, now, kJobRunsForecast);
  for (const core::JobOutcome& outcome : job.progress.outcomes) {
    core::SharedResponse response;
    if (&outcome == &job.progress.outcomes.back() && job.progress.last_response)
      response = std::make_shared<const core::KeptResponse>(*job.progress.last_response);
    result.attempts.push_back(
        {.dispatch_time = TimeText(outcome.dispatch_time),
         .latency_seconds = absl::ToDoubleSeconds(outcome.end_time - outcome.dispatch_time),
         .succeeded = outcome.status.code == 0,
         .text = JobOutcomeText(outcome, response, access),
         .response = TargetResponseOf(response, access)});
    if (outcome.http_status != 0) result.attempts.back().http_status = outcome.http_status;
  }
  const absl::TimeZone zone = job.definition->zone.value_or(absl::UTCTimeZone());
  result.skips.emplace();
  for (const core::JobSkip& skip : SkipsOf(job)) {
    const auto& [first, last, count] = skip.occurrences;
    result.skips->push_back({absl::AsciiStrToUpper(std::string(core::NameOf(skip.reason))),
                             TimeText(first), TimeText(last), count,
                             core::DescribeSkip(skip, zone)});
  }
  for (const core::JobWarning& each : job.warnings)
    result.warnings.push_back({std::string(each.code), each.reason});
  if (const auto& position = job.progress.position;
      position && position->after > now + core::kOnTimeWithin) {
    result.warnings.push_back(
        {"CLOCK_SET_BACK",
         fmt::format(
             "the clock was set back; the runs that were scheduled up to {} are not repeated",
             TimeText(position->after))});
  }
  return result;
}

responses::JobPreview PreviewOf(const core::JobDefinition& job, Time now) {
  responses::JobPreview preview{
      NextJobRuns(job, job.schedule.Next(now, *job.zone), now, kJobRunsForecast),
      {job.schedule.step_warning, job.schedule.ClockChangeWarning(now, *job.zone)}};
  std::erase(preview.warnings, "");
  return preview;
}

}  // namespace sluice::admin
