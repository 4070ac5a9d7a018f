// SPDX-License-Identifier: Apache-2.0
#include "engine/records/job_records.h"

#include "engine/records/request_fields.h"

namespace sluice::engine {

constexpr std::uint8_t kJobProgressVersion = 2;

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::JobSettings> job) {
  c.Bytes(job.description);
  c.Bytes(job.schedule);
  c.Bytes(job.time_zone);
  c.Duration(job.attempt_deadline);
  c.Bool(job.is_from_cron_file);
  c.Optional(job.retry);
  c.Alternative(job.target, "target kind");
  if (auto* request = std::get_if<core::HttpRequest>(&job.target)) {
    c.Enum(request->method, core::HttpMethod::kPost, core::HttpMethod::kOptions, "method");
    c.Bytes(request->url);
    c.List(request->headers);
    c.Bytes(request->body);
    c.Optional(request->app_engine);
    Fields(c, request->token);
  } else if (auto* message = std::get_if<core::JobMessage>(&job.target)) {
    c.Bytes(message->topic);
    c.Bytes(message->data);
    c.List(message->attributes);
  }
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::JobRun> run) {
  c.Varint(run.number);
  c.Time(run.schedule_time);
  c.Time(run.begin_time);
  c.Time(run.attempt_time);
  c.Int(run.failures);
  c.Int(run.counted_failures);
  c.Bool(run.is_manual);
  if (c.version() < 2) return;
  c.Optional(run.open_until);
  c.Bool(run.predates_pause);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::SchedulePosition> position) {
  c.Time(position.after);
  c.Int(position.offset);
  c.Time(position.after_max);
  c.Optional(position.last_occurrence);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::JobSkip> skip) {
  c.Enum(skip.reason, core::SkipReason::kMissed, core::SkipReason::kClockChange, "skip reason");
  c.Time(skip.occurrences.first);
  c.Time(skip.occurrences.last);
  c.Varint(skip.occurrences.count);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::JobOutcome> outcome) {
  c.Time(outcome.dispatch_time);
  c.Time(outcome.end_time);
  c.Int(outcome.http_status);
  c.Int(outcome.status.code);
  c.Bytes(outcome.status.message);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::JobProgress> progress) {
  c.Bool(progress.is_paused);
  c.Time(progress.user_update_time);
  c.Optional(progress.next_occurrence);
  c.Optional(progress.last_attempt_time);
  c.Optional(progress.last_success_time);
  c.Varint(progress.runs_begun);
  c.Varint(progress.runs_succeeded);
  c.Varint(progress.runs_failed);
  c.Varint(progress.consecutive_failures);
  c.List(progress.runs);
  c.List(progress.outcomes);
  c.Optional(progress.last_response);
  if (progress.last_response)
    c.Flags(progress.last_response->is_withheld, progress.last_response->is_truncated);
  if (c.version() < 2) return;
  c.Optional(progress.position);
  for (auto& count : progress.skipped) c.Varint(count);
  c.List(progress.skips);
  c.Bool(progress.was_declared);
}

std::string EncodeJobSettings(const core::JobSettings& settings) { return EncodeRecord(settings); }
StatusOr<core::JobSettings> DecodeJobSettings(std::string_view value) {
  return DecodeRecord<core::JobSettings>("job", value);
}

std::string EncodeJobProgress(const core::JobProgress& progress) {
  return EncodeRecord(progress, 0, kJobProgressVersion);
}
StatusOr<core::JobProgress> DecodeJobProgress(std::string_view value) {
  return DecodeRecord<core::JobProgress>("job progress", value, kJobProgressVersion);
}

}  // namespace sluice::engine
