// SPDX-License-Identifier: Apache-2.0
#pragma once

// Responses about recurring jobs.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "responses/common.h"
#include "responses/fields.h"
#include "responses/server.h"

namespace sluice::responses {

struct JobAttempt {
  std::string dispatch_time;
  double latency_seconds = 0;
  bool succeeded = false;
  std::string text;
  std::optional<std::int64_t> http_status;
  std::optional<TargetResponse> response;
  SLUICE_RESPONSE_FIELDS(dispatch_time, latency_seconds, succeeded, text, http_status, response);
};

/// Consecutive occurrences that had no run.
struct JobSkip {
  std::string reason;
  std::string first_time;
  std::string last_time;
  std::uint64_t count = 0;
  std::string text;
  SLUICE_RESPONSE_FIELDS(reason, first_time, last_time, count, text);
};

/// `explain` of a job, and a row of `jobs:list`.
struct Job {
  std::string name;
  std::string now;
  std::string status;
  std::string summary;
  std::string description;
  std::string schedule;
  std::string time_zone;
  std::optional<std::string> method;
  std::optional<std::string> url;
  std::optional<std::string> topic;
  std::vector<std::string> next_runs;
  std::vector<JobAttempt> attempts;
  std::vector<Reason> warnings;
  std::uint64_t runs_succeeded = 0;
  std::uint64_t runs_failed = 0;
  std::optional<std::string> last_success_time;
  /// When the last attempt ended, if it failed.
  std::optional<std::string> last_failure_time;
  std::optional<std::uint64_t> runs_skipped;
  /// The runs that a pause has ended before their next attempt, if any.
  std::optional<std::uint64_t> runs_cancelled;
  std::optional<std::vector<JobSkip>> skips;
  /// The header lines that apply. Only `explain` returns them.
  std::optional<std::vector<HeaderLine>> header_lines;
  SLUICE_RESPONSE_FIELDS(name, now, status, summary, description, schedule, time_zone, method, url,
                         topic, next_runs, attempts, warnings, runs_succeeded, runs_failed,
                         last_success_time, last_failure_time, runs_skipped, runs_cancelled, skips,
                         header_lines);
};

/// `jobs:preview`
struct JobPreview {
  std::vector<std::string> next_runs;
  std::vector<std::string> warnings;
  SLUICE_RESPONSE_FIELDS(next_runs, warnings);
};

/// `jobs:list`
struct JobPage {
  /// Up to 100 jobs. Each has only one next run, and no attempts, skips or warnings.
  std::vector<Job> jobs;
  std::optional<std::string> next_page_token;
  std::optional<std::vector<UnavailableShard>> unavailable_shards;
  SLUICE_RESPONSE_FIELDS(jobs, next_page_token, unavailable_shards);
};

}  // namespace sluice::responses
