// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/job.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "base/value_text.h"

namespace sluice::admin {
namespace {

constexpr std::size_t kJobRunsForecast = 5;
constexpr Duration kJobOverdueAfter = absl::Seconds(10);

std::string JobOutcomeText(const core::JobOutcome& outcome, const core::SharedResponse& response,
                           ResponseAccess access) {
  if (outcome.http_status != 0) return DescribeResponse(outcome.http_status, response, access);
  return outcome.status.code == 0 ? "published" : outcome.status.message;
}

std::pair<const char*, std::string> JobStatusAndSummary(const core::Job& job, Time now) {
  const core::JobProgress& progress = job.progress;
  if (progress.is_paused) return {"PAUSED", "the job does not run until it is resumed"};
  if (const auto& zone = job.definition->zone; !zone.ok())
    return {"FAILING", fmt::format("the job cannot be scheduled: {}", Message(zone.status()))};
  if (job.DueTime() < now - kJobOverdueAfter) {
    return {"OVERDUE",
            fmt::format("an attempt has been due since {}; either deliveries are held, or {}",
                        TimeText(job.DueTime()),
                        job.definition->message() != nullptr
                            ? "the server has no room for messages"
                            : "limits.in_flight_max leaves no slot for it")};
  }
  if (job.has_open_attempt()) return {"RUNNING", "an attempt is waiting for the target's response"};
  if (!job.is_failing()) return {"SCHEDULED", "the job is waiting for its next run"};
  const std::string cause = JobOutcomeText(progress.outcomes.back(), {}, ResponseAccess::kDenied);
  if (!progress.runs.empty()) {
    return {"FAILING", fmt::format("the last attempt failed ({}); the next one is due at {}", cause,
                                   TimeText(job.DueTime()))};
  }
  const std::uint64_t count = progress.consecutive_failures;
  return {"FAILING", fmt::format("the last {} failed ({})",
                                 count > 1 ? fmt::format("{} runs", count) : "run", cause)};
}

/// With the offset of the job's zone, so that the times look like its schedule.
std::vector<std::string> NextJobRuns(const core::Job& job, Time now, std::size_t count) {
  std::vector<std::string> times;
  const auto& zone = job.definition->zone;
  for (std::optional<Time> next = job.progress.next_occurrence; next && zone.ok();
       next = job.definition->schedule.Next(std::max(*next, now), *zone)) {
    times.push_back(absl::FormatTime(absl::RFC3339_sec, *next, *zone));
    if (times.size() == count) break;
  }
  return times;
}

}  // namespace

responses::Job JobRow(const core::Job& job, Time now) {
  const core::JobSettings& settings = job.definition->settings;
  responses::Job row{.name = job.name,
                     .now = TimeText(now),
                     .description = settings.description,
                     .schedule = settings.schedule,
                     .time_zone = settings.time_zone.empty() ? "UTC" : settings.time_zone,
                     .next_runs = NextJobRuns(job, now, 1),
                     .runs_succeeded = job.progress.runs_succeeded,
                     .runs_failed = job.progress.runs_failed};
  std::tie(row.status, row.summary) = JobStatusAndSummary(job, now);
  if (const core::HttpRequest* const request = job.definition->request()) {
    row.method = core::MethodName(request->method);
    row.url = request->url;
  } else {
    row.topic = job.definition->message()->topic;
  }
  if (const auto& time = job.progress.last_success_time) row.last_success_time = TimeText(*time);
  return row;
}

responses::Job JobExplanation(const core::Job& job, Time now, ResponseAccess access) {
  responses::Job result = JobRow(job, now);
  result.next_runs = NextJobRuns(job, now, kJobRunsForecast);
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
  if (const auto& zone = job.definition->zone; zone.ok()) {
    std::string warning = job.definition->schedule.ClockChangeWarning(now, *zone);
    if (!warning.empty()) result.warnings.push_back({"CLOCK_CHANGE", std::move(warning)});
  }
  return result;
}

}  // namespace sluice::admin
