// SPDX-License-Identifier: Apache-2.0
#include "telemetry/attempt_log.h"

#include <utility>

#include "base/split_mix.h"
#include "base/url_host.h"
#include "telemetry/logging.h"

namespace sluice::telemetry {

struct AttemptLog::Line {
  std::string queue;
  std::string task_id;
  std::string url;
  std::int32_t attempt = 0;  // of the task, counting from one
  core::AttemptOutcome outcome;
};

namespace {

std::string_view OutcomeName(core::AttemptOutcome::Kind kind) {
  switch (kind) {
    case core::AttemptOutcome::Kind::kResponse:
      return "response";
    case core::AttemptOutcome::Kind::kTimedOut:
      return "timed_out";
    case core::AttemptOutcome::Kind::kConnectionFailed:
      return "connection_failed";
  }
  return "unknown";
}

}  // namespace

std::string UrlForLog(std::string_view url) {
  if (url.starts_with('/')) return {};  // the relative URI of an App Engine task
  const UrlParts parts = SplitUrlLeniently(url);
  return fmt::format("{}{}", parts.prefix, parts.HostAndPort());
}

void AttemptLog::Start(core::StartAttempt attempt, Finished finished) {
  if (attempt.log_sampling_ratio <= 0 || attempt.task.body == nullptr ||
      ToUnitInterval(SplitMix(attempt.id)) >= attempt.log_sampling_ratio) {
    inner_.Start(std::move(attempt), std::move(finished));
    return;
  }
  Line line{attempt.queue.ToString(), attempt.task.body->task_id,
            UrlForLog(attempt.task.body->request.url), attempt.task.progress.dispatch_count,
            core::AttemptOutcome{}};
  inner_.Start(std::move(attempt), [this, line = std::move(line), finished = std::move(finished)](
                                       core::AttemptOutcome outcome) mutable {
    line.outcome = outcome;
    finished(std::move(outcome));
    Write(line);
  });
}

void AttemptLog::Write(const Line& line) {
  log_.PostInfo(LineKind::kAttempt, "attempt",
                {{"queue", line.queue},
                 {"task", line.task_id},
                 {"attempt", line.attempt},
                 {"url", line.url},
                 {"outcome", OutcomeName(line.outcome.kind)},
                 {"status", line.outcome.http_status},
                 {"message", line.outcome.message}});
}

}  // namespace sluice::telemetry
