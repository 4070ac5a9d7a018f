// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/queue_codec.h"

#include <cmath>
#include <optional>

#include "api/errors.h"
#include "api/time_codec.h"
#include "front/tasks/target_codec.h"

namespace sluice::front {
namespace {

// The documentation says that all three durations are truncated to seconds, but the default
// back-off of 0.1 s shows that this does not apply to the back-offs.
enum class Precision { kMicros, kSeconds };

Duration Truncate(Duration span, Precision precision) {
  return absl::Trunc(span,
                     precision == Precision::kMicros ? absl::Microseconds(1) : absl::Seconds(1));
}

// Returns nullopt if the field is unset or zero, which are equivalent in this API.
// Errors: INVALID_ARGUMENT for a negative span.
StatusOr<std::optional<Duration>> ReadSpan(bool is_set, const google::protobuf::Duration& in,
                                           Precision precision, std::string_view field) {
  if (!is_set) return std::optional<Duration>();
  SLUICE_ASSIGN_OR_RETURN(const Duration span, api::DecodeSpan(in, field));
  if (span < absl::ZeroDuration()) {
    return api::AtField(field, InvalidArgument("{} is {}; it cannot be negative", field,
                                               absl::FormatDuration(span)));
  }
  const Duration kept = Truncate(span, precision);
  return kept == absl::ZeroDuration() ? std::optional<Duration>() : kept;
}

struct RetrySpans {
  std::optional<Duration> max_retry_duration;
  std::optional<Duration> min_backoff;
  std::optional<Duration> max_backoff;
};

template <typename RetryConfig>
StatusOr<RetrySpans> ReadSpans(const RetryConfig& in, std::string_view parent,
                               const Compatibility& compatibility) {
  const auto path = [parent](std::string_view leaf) { return fmt::format("{}.{}", parent, leaf); };
  RetrySpans spans;
  SLUICE_ASSIGN_OR_RETURN(spans.max_retry_duration,
                          ReadSpan(in.has_max_retry_duration(), in.max_retry_duration(),
                                   Precision::kSeconds, path("max_retry_duration")));
  if (in.max_retry_duration().nanos() != 0) {
    const std::string field = path("max_retry_duration");
    SLUICE_RETURN_IF_ERROR(compatibility.Refuse(
        "fractional-retry-duration",
        api::AtField(field, InvalidArgument("{} must be a whole number of seconds", field))));
  }
  SLUICE_ASSIGN_OR_RETURN(spans.min_backoff, ReadSpan(in.has_min_backoff(), in.min_backoff(),
                                                      Precision::kMicros, path("min_backoff")));
  SLUICE_ASSIGN_OR_RETURN(spans.max_backoff, ReadSpan(in.has_max_backoff(), in.max_backoff(),
                                                      Precision::kMicros, path("max_backoff")));
  return spans;
}

// Pull queues are not supported.
Status CheckType(tasks_v2beta3::Queue::Type type) {
  constexpr std::string_view kField = "queue.type";
  if (type != tasks_v2beta3::Queue::PULL) return absl::OkStatus();
  return api::AtField(kField,
                      Unimplemented("{} is PULL; this server has PUSH queues only", kField));
}

template <typename T>
T OrDefault(T value, T unset_default) {
  return value == T{} ? unset_default : value;
}

// Fields that only exist in v2beta3. An update with v2 does not change them.
Status DecodeBetaSettings(const tasks_v2beta3::Queue& queue, const api::FieldSelection& selection,
                          core::QueuePatch* patch) {
  static const core::QueueConfig kDefaults;
  if (selection.Includes("type")) SLUICE_RETURN_IF_ERROR(CheckType(queue.type()));
  if (selection.Includes("rate_limits.max_burst_size")) {
    patch->max_burst_size = queue.rate_limits().max_burst_size();
  }
  if (selection.Includes("task_ttl")) {
    SLUICE_ASSIGN_OR_RETURN(
        const std::optional<Duration> ttl,
        ReadSpan(queue.has_task_ttl(), queue.task_ttl(), Precision::kMicros, "queue.task_ttl"));
    patch->task_ttl = ttl.value_or(kDefaults.task_ttl);
  }
  if (selection.Includes("tombstone_ttl")) {
    SLUICE_ASSIGN_OR_RETURN(const std::optional<Duration> ttl,
                            ReadSpan(queue.has_tombstone_ttl(), queue.tombstone_ttl(),
                                     Precision::kMicros, "queue.tombstone_ttl"));
    // Zero is the default of the server.
    patch->tombstone_ttl = ttl.value_or(absl::ZeroDuration());
  }
  return absl::OkStatus();
}

}  // namespace

template <typename Queue>
StatusOr<core::QueuePatch> DecodeQueueSettings(const Queue& queue,
                                               const api::FieldSelection& selection,
                                               const Compatibility& compatibility) {
  static const core::QueueConfig kDefaults;
  core::QueuePatch patch;
  SLUICE_ASSIGN_OR_RETURN(patch.targets, DecodeQueueTargets(queue, selection, compatibility));

  const auto& rate = queue.rate_limits();
  if (selection.Includes("rate_limits.max_dispatches_per_second")) {
    if (!std::isfinite(rate.max_dispatches_per_second())) {
      return api::AtField(
          "queue.rate_limits.max_dispatches_per_second",
          InvalidArgument("queue.rate_limits.max_dispatches_per_second is {}; it must "
                          "be a finite number",
                          rate.max_dispatches_per_second()));
    }
    patch.max_dispatches_per_second = rate.max_dispatches_per_second();  // zero: the default
  }
  if (selection.Includes("rate_limits.max_concurrent_dispatches")) {
    patch.max_concurrent_dispatches = rate.max_concurrent_dispatches();
  }

  const auto& retry = queue.retry_config();
  if (selection.Overlaps("retry_config")) {
    SLUICE_ASSIGN_OR_RETURN(const RetrySpans spans,
                            ReadSpans(retry, "queue.retry_config", compatibility));
    if (selection.Includes("retry_config.max_attempts")) {
      patch.max_attempts = OrDefault(retry.max_attempts(), kDefaults.retry.max_attempts);
    }
    if (selection.Includes("retry_config.max_retry_duration")) {
      patch.max_retry_duration =
          spans.max_retry_duration.value_or(kDefaults.retry.max_retry_duration);
    }
    if (selection.Includes("retry_config.min_backoff")) {
      patch.min_backoff = spans.min_backoff.value_or(kDefaults.retry.min_backoff);
    }
    if (selection.Includes("retry_config.max_backoff")) {
      patch.max_backoff = spans.max_backoff.value_or(kDefaults.retry.max_backoff);
    }
    if (selection.Includes("retry_config.max_doublings")) {
      patch.max_doublings = OrDefault(retry.max_doublings(), kDefaults.retry.max_doublings);
    }
  }

  if (selection.Includes("stackdriver_logging_config.sampling_ratio")) {
    const double ratio = queue.stackdriver_logging_config().sampling_ratio();
    if (!(ratio >= 0 && ratio <= 1)) {
      return api::AtField("queue.stackdriver_logging_config.sampling_ratio",
                          InvalidArgument("queue.stackdriver_logging_config.sampling_ratio is {}; "
                                          "allowed are 0 to 1",
                                          ratio));
    }
    patch.log_sampling_ratio = ratio;
  }
  if constexpr (kIsBeta<Queue>) {
    SLUICE_RETURN_IF_ERROR(DecodeBetaSettings(queue, selection, &patch));
  }
  return patch;
}

template <typename Queue>
void EncodeQueue(const core::Queue& queue, Queue* out) {
  out->set_name(queue.name.ToString());
  auto* rate = out->mutable_rate_limits();
  rate->set_max_dispatches_per_second(queue.config.rate.max_dispatches_per_second);
  rate->set_max_burst_size(queue.config.rate.max_burst_size);
  rate->set_max_concurrent_dispatches(queue.config.rate.max_concurrent_dispatches);
  EncodeRetry(queue.config.retry, out->mutable_retry_config());
  // The core uses the numbers of the API.
  out->set_state(static_cast<typename Queue::State>(queue.state));
  if (queue.purge_time) api::EncodeTime(*queue.purge_time, out->mutable_purge_time());
  if (queue.config.log_sampling_ratio != 0) {
    out->mutable_stackdriver_logging_config()->set_sampling_ratio(queue.config.log_sampling_ratio);
  }
  EncodeQueueTargets(queue.config.targets, out);
  if constexpr (kIsBeta<Queue>) {
    out->set_type(Queue::PUSH);
    api::EncodeSpan(queue.config.task_ttl, out->mutable_task_ttl());
    api::EncodeSpan(queue.config.tombstone_ttl, out->mutable_tombstone_ttl());
  }
}

template <typename Queue>
void EncodeQueueStats(const core::QueueStats& stats, Queue* out) {
  if constexpr (kIsBeta<Queue>) {
    auto* shown = out->mutable_stats();
    shown->set_tasks_count(static_cast<std::int64_t>(stats.task_count));
    if (stats.next_schedule_time) {
      api::EncodeTime(*stats.next_schedule_time, shown->mutable_oldest_estimated_arrival_time());
    }
    shown->set_executed_last_minute_count(static_cast<std::int64_t>(stats.executed_last_minute));
    shown->set_concurrent_dispatches_count(stats.in_flight);
    shown->set_effective_execution_rate(stats.effective_rate);
  }
}

template <typename RetryConfig>
StatusOr<core::RetryPatch> DecodeTaskRetry(const RetryConfig& in, std::string_view field,
                                           const Compatibility& compatibility) {
  const auto path = [field](std::string_view leaf) { return fmt::format("{}.{}", field, leaf); };
  if (in.max_attempts() < -1) {
    return api::AtField(path("max_attempts"),
                        InvalidArgument("{}.max_attempts is {}; the least is -1, for no limit",
                                        field, in.max_attempts()));
  }
  if (in.max_doublings() < 0) {
    return api::AtField(path("max_doublings"),
                        InvalidArgument("{}.max_doublings is {}; it cannot be "
                                        "negative",
                                        field, in.max_doublings()));
  }
  SLUICE_ASSIGN_OR_RETURN(const RetrySpans spans, ReadSpans(in, field, compatibility));
  core::RetryPatch retry;
  if (in.max_attempts() != 0) retry.max_attempts = in.max_attempts();
  if (in.max_doublings() != 0) retry.max_doublings = in.max_doublings();
  retry.max_retry_duration = spans.max_retry_duration;
  retry.min_backoff = spans.min_backoff;
  retry.max_backoff = spans.max_backoff;
  return retry;
}

template <typename RetryConfig>
void EncodeRetry(const core::RetryConfig& retry, RetryConfig* out) {
  out->set_max_attempts(retry.max_attempts);
  // Zero means unlimited, which is an unset field in this API.
  if (retry.max_retry_duration != absl::ZeroDuration()) {
    api::EncodeSpan(retry.max_retry_duration, out->mutable_max_retry_duration());
  }
  api::EncodeSpan(retry.min_backoff, out->mutable_min_backoff());
  api::EncodeSpan(retry.max_backoff, out->mutable_max_backoff());
  out->set_max_doublings(retry.max_doublings);
}

template StatusOr<core::QueuePatch> DecodeQueueSettings(const tasks_v2::Queue&,
                                                        const api::FieldSelection&,
                                                        const Compatibility&);
template void EncodeQueue(const core::Queue&, tasks_v2::Queue*);
template void EncodeQueueStats(const core::QueueStats&, tasks_v2::Queue*);
template StatusOr<core::RetryPatch> DecodeTaskRetry(const tasks_v2::RetryConfig&, std::string_view,
                                                    const Compatibility&);
template void EncodeRetry(const core::RetryConfig&, tasks_v2::RetryConfig*);

template StatusOr<core::QueuePatch> DecodeQueueSettings(const tasks_v2beta3::Queue&,
                                                        const api::FieldSelection&,
                                                        const Compatibility&);
template void EncodeQueue(const core::Queue&, tasks_v2beta3::Queue*);
template void EncodeQueueStats(const core::QueueStats&, tasks_v2beta3::Queue*);
template StatusOr<core::RetryPatch> DecodeTaskRetry(const tasks_v2beta3::RetryConfig&,
                                                    std::string_view, const Compatibility&);
template void EncodeRetry(const core::RetryConfig&, tasks_v2beta3::RetryConfig*);

}  // namespace sluice::front
