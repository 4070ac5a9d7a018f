// SPDX-License-Identifier: Apache-2.0
#include "runner/sink_settings.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace sluice::runner {
namespace {

constexpr std::int64_t kIntervalsInWindow = 4;

template <typename Builder, typename Setter, typename T>
void SetIfGiven(Builder& builder, Setter setter, const std::optional<T>& value) {
  if (!value) return;
  if constexpr (std::is_same_v<T, Duration>) {
    (builder.*setter)(absl::ToChronoNanoseconds(*value));
  } else {
    (builder.*setter)(*value);
  }
}

/// Replaces the library's names of settings by the keys of the options.
Status ByKeys(const Status& refused) {
  if (refused.ok()) return refused;
  static const std::vector<std::pair<std::string, std::string>> kKeys = {
      {"name_retention", "sink.staged.name-retention"},
      {"clock_skew_allowance", "sink.staged.clock-skew-allowance"},
      {"request_timeout", "sink.staged.request-timeout"},
      {"not_found_recovery_initial_backoff", "sink.recovery.not-found.initial-backoff"},
      {"not_found_recovery_max_backoff", "sink.recovery.not-found.max-backoff"},
      {"recovery_initial_backoff", "sink.recovery.initial-backoff"},
      {"recovery_max_backoff", "sink.recovery.max-backoff"},
      {"queue_wake_time", "sink.recovery.queue-wake-time"}};
  std::string message(Message(refused));
  absl::StrReplaceAll(kKeys, &message);
  return Status(refused.code(), message);
}

template <typename Options>
StatusOr<Options> ByKeys(StatusOr<Options> built) {
  if (built.ok()) return built;
  return ByKeys(built.status());
}

StatusOr<sink::WriterOptions> ToWriterOptions(const RunnerOptions& options) {
  const SinkOptions& given = options.sink;
  using WriterBuilder = sink::WriterOptions::Builder;
  WriterBuilder builder;
  SetIfGiven(builder, &WriterBuilder::set_max_in_flight_tasks, given.max_in_flight);
  SetIfGiven(builder, &WriterBuilder::set_channel_pool_size, given.channels);
  SetIfGiven(builder, &WriterBuilder::set_recovery_initial_backoff, given.initial_backoff);
  SetIfGiven(builder, &WriterBuilder::set_recovery_max_backoff, given.max_backoff);
  SetIfGiven(builder, &WriterBuilder::set_recovery_max_attempts, given.max_attempts);
  SetIfGiven(builder, &WriterBuilder::set_not_found_recovery_initial_backoff,
             given.not_found_initial_backoff);
  SetIfGiven(builder, &WriterBuilder::set_not_found_recovery_max_backoff,
             given.not_found_max_backoff);
  SetIfGiven(builder, &WriterBuilder::set_not_found_recovery_max_attempts,
             given.not_found_max_attempts);
  SetIfGiven(builder, &WriterBuilder::set_queue_wake_time, given.queue_wake_time);
  SetIfGiven(builder, &WriterBuilder::set_per_destination_metrics, given.per_destination_metrics);
  // With `fail`, which exactly-once implies, the writer's handler loses no record.
  builder.set_startup_guard(given.has_startup_guard && options.failure_policy != "fail");
  return ByKeys(builder.Build());
}

StatusOr<sink::StagedOptions> ToStagedOptions(const SinkOptions& given) {
  using StagedBuilder = sink::StagedOptions::Builder;
  StagedBuilder builder;
  SetIfGiven(builder, &StagedBuilder::set_name_retention, given.name_retention);
  SetIfGiven(builder, &StagedBuilder::set_clock_skew_allowance, given.clock_skew_allowance);
  SetIfGiven(builder, &StagedBuilder::set_request_timeout, given.request_timeout);
  SetIfGiven(builder, &StagedBuilder::set_max_staged_tasks, given.max_staged_tasks);
  SetIfGiven(builder, &StagedBuilder::set_max_staged_bytes, given.max_staged_bytes);
  SetIfGiven(builder, &StagedBuilder::set_verify_queue_retention, given.verify_queue_retention);
  if (given.expired_envelope_policy) {
    SLUICE_ASSIGN_OR_RETURN(const sink::ExpiredEnvelopePolicy policy,
                            sink::ParseExpiredEnvelopePolicy(*given.expired_envelope_policy));
    builder.set_expired_envelope_policy(policy);
  }
  return ByKeys(builder.Build());
}

}  // namespace

StatusOr<Duration> CheckpointInterval(const RunnerOptions& options) {
  if (!options.sink.is_exactly_once) return options.checkpoint_interval;
  SLUICE_ASSIGN_OR_RETURN(const sink::StagedOptions staged, ToStagedOptions(options.sink));
  return std::min(options.checkpoint_interval,
                  absl::Milliseconds(staged.window_millis()) / kIntervalsInWindow);
}

StatusOr<sink::SinkSettings> ToSinkSettings(const RunnerOptions& options) {
  sink::SinkSettings settings;
  SLUICE_ASSIGN_OR_RETURN(settings.writer_options, ToWriterOptions(options));
  SLUICE_ASSIGN_OR_RETURN(const sink::StagedOptions staged, ToStagedOptions(options.sink));
  if (options.sink.is_exactly_once) {
    settings.guarantee = sink::DeliveryGuarantee::kExactlyOnce;
    settings.staged_options = staged;
  }
  const ServicePlace& place = options.tasks_at;
  if (!place.key_file.empty()) settings.service_account_key_file = place.key_file;
  if (!options.emulator_endpoint.empty()) {
    SLUICE_ASSIGN_OR_RETURN(settings.emulator_endpoint,
                            sink::Endpoint::Parse("emulator-endpoint", options.emulator_endpoint));
  }
  if (!place.endpoint.empty()) {
    SLUICE_ASSIGN_OR_RETURN(sink::Endpoint address,
                            sink::Endpoint::Parse("endpoint", place.endpoint));
    settings.endpoint =
        sink::ServiceEndpoint{std::move(address), place.is_tls, place.tls_root_file};
  }
  SLUICE_RETURN_IF_ERROR(ByKeys(sink::CheckDeadlines(settings)));
  return settings;
}

}  // namespace sluice::runner
