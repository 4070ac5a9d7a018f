// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/job.h"

#include <fmt/format.h>

#include <algorithm>

namespace sluice::core {

Time Job::DueTime() const {
  Time due = absl::InfiniteFuture();
  if (progress.runs.empty() && definition->zone.ok())
    return omitted ? omitted->first : progress.next_occurrence.value_or(due);
  for (const JobRun& run : progress.runs) {
    if (run.attempt == 0) due = std::min(due, run.attempt_time);
  }
  return due;
}

Time Job::DueTimeOnClock(JobTime now) const {
  return progress.runs.empty() ? DueTime() : now.OnClock(DueTime());
}

std::optional<Time> Job::ScheduleTime() const {
  const auto awaits_retry = [](const JobRun& run) {
    return run.attempt == 0 && !run.predates_pause && run.attempt_time > run.begin_time;
  };
  return std::ranges::any_of(progress.runs, awaits_retry) ? DueTimeOnClock(copied_at)
                                                          : progress.next_occurrence;
}

bool Job::has_open_attempt() const {
  return std::ranges::any_of(progress.runs, [](const JobRun& run) { return run.attempt != 0; });
}

std::size_t BytesOfJob(const JobDefinition& job) {
  const JobSettings& settings = job.settings;
  std::size_t bytes =
      settings.description.size() + settings.schedule.size() + settings.time_zone.size();
  if (const JobMessage* const message = job.message()) {
    for (const Header& each : message->attributes) bytes += each.name.size() + each.value.size();
    return bytes + message->topic.size() + message->data.size();
  }
  const HttpRequest& request = *job.request();
  if (const auto& to = request.app_engine)
    bytes += to->service.size() + to->version.size() + to->instance.size() + to->host.size();
  if (const auto* oidc = std::get_if<OidcToken>(&request.token))
    bytes += oidc->service_account_email.size() + oidc->audience.size();
  if (const auto* oauth = std::get_if<OAuthToken>(&request.token))
    bytes += oauth->service_account_email.size() + oauth->scope.size();
  return bytes + BytesOf(request);
}

std::string DescribeSkip(const JobSkip& skip, const absl::TimeZone& zone) {
  constexpr std::array<std::string_view, kSkipReasonNames.size()> kCauses = {
      "the server was down or could not start runs", "another run had not ended",
      "the job was paused", "a clock change omitted the local time"};
  const auto& [first, last, count] = skip.occurrences;
  const auto text = [&zone](Time time) { return absl::FormatTime(absl::RFC3339_sec, time, zone); };
  return fmt::format(
      "{} {} skipped {}, because {}", count, count == 1 ? "run was" : "runs were",
      first == last ? "at " + text(first) : fmt::format("from {} to {}", text(first), text(last)),
      kCauses.at(static_cast<std::size_t>(skip.reason)));
}

JobWarning UndeclaredJobWarning(const std::string& job) {
  return {"job_undeclared", job,
          "the configuration file no longer declares this job, but the job still exists; delete it "
          "with `sluice jobs delete`, or update it to keep it without this warning",
          "UNDECLARED"};
}

bool Job::is_failing() const {
  const bool has_failed = !progress.outcomes.empty() && progress.outcomes.back().status.code != 0;
  return !progress.is_paused && (has_failed || !definition->zone.ok());
}

}  // namespace sluice::core
