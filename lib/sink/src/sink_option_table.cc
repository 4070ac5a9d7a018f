// SPDX-License-Identifier: Apache-2.0
#include "sink_option_table.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <tuple>
#include <type_traits>

#include "option_parsing.h"

namespace sluice::sink {
namespace {

struct SinkOption {
  std::string_view key;
  OptionSetter setter;
  std::int64_t min;  // of a number, or of a duration in nanoseconds
  std::string_view value_form;
  std::string_view default_value;  // for the help; a test compares it with options.h
  std::string_view help;
};

using WriterBuilder = WriterOptions::Builder;
using StagedBuilder = StagedOptions::Builder;
constexpr std::int64_t kOneMillisecond = 1'000'000;

// clang-format off
constexpr SinkOption kSinkOptions[] = {
    {"sink.delivery-guarantee", &SinkDraft::set_guarantee,
     0, "GUARANTEE", "", "at-least-once or exactly-once. Default: at-least-once"},
    {"sink.in-flight.max-tasks", &WriterBuilder::set_max_in_flight_tasks,
     1, "N", "1000", "Maximum number of creates in flight"},
    {"sink.channel-pool-size", &WriterBuilder::set_channel_pool_size,
     1, "N", "", "Number of connections. If they are full, further calls wait, which counts toward "
                 "their timeout. Default: up to 8, as needed"},
    {"sink.recovery.initial-backoff", &WriterBuilder::set_recovery_initial_backoff,
     kOneMillisecond, "TIME", "100ms", "Backoff before the first retry"},
    {"sink.recovery.max-backoff", &WriterBuilder::set_recovery_max_backoff,
     kOneMillisecond, "TIME", "10s", "Maximum backoff"},
    {"sink.recovery.max-attempts", &WriterBuilder::set_recovery_max_attempts,
     1, "N", "8", "Maximum number of attempts for each create"},
    {"sink.recovery.not-found.initial-backoff",
     &WriterBuilder::set_not_found_recovery_initial_backoff,
     kOneMillisecond, "TIME", "500ms", "Initial backoff after NOT_FOUND"},
    {"sink.recovery.not-found.max-backoff", &WriterBuilder::set_not_found_recovery_max_backoff,
     kOneMillisecond, "TIME", "2s", "Maximum backoff after NOT_FOUND"},
    {"sink.recovery.not-found.max-attempts", &WriterBuilder::set_not_found_recovery_max_attempts,
     1, "N", "3", "Maximum number of attempts after NOT_FOUND"},
    {"sink.recovery.queue-wake-time", &WriterBuilder::set_queue_wake_time,
     0, "TIME", "0s", "Keep retrying NOT_FOUND for at least this long. With exactly-once, this "
                      "does not extend the deadline for creating a task"},
    {"sink.metrics.per-destination", &WriterBuilder::set_per_destination_metrics,
     0, "BOOL", "false", "Keep counters for each queue"},
    {"sink.startup-guard", &WriterBuilder::set_startup_guard,
     0, "BOOL", "false", "Hold refused records until a task is created"},
    {"sink.staged.name-retention", &StagedBuilder::set_name_retention,
     1, "TIME", "1h", "How long the sink may rely on the queue to remember the name of a finished "
                      "task. It must not exceed the queue's tombstone_ttl"},
    {"sink.staged.clock-skew-allowance", &StagedBuilder::set_clock_skew_allowance,
     0, "TIME", "5 min", "Maximum difference between the clocks of your machines"},
    {"sink.staged.request-timeout", &StagedBuilder::set_request_timeout,
     1, "TIME", "20s", "Timeout of each create; at Google, at most 30s"},
    {"sink.staged.max-tasks", &StagedBuilder::set_max_staged_tasks,
     1, "N", "100000", "Maximum number of tasks in a batch"},
    {"sink.staged.max-bytes", &StagedBuilder::set_max_staged_bytes,
     1, "SIZE", "64mb", "Maximum size of a batch, up to 2gb"},
    {"sink.staged.verify-queue-retention", &StagedBuilder::set_verify_queue_retention,
     0, "BOOL", "true", "Check at startup how long the queue keeps names"},
    {"sink.staged.expired-envelope-policy", &StagedBuilder::set_expired_envelope_policy,
     0, "POLICY", "fail", "For a staged task that was not created in time: fail, assume-committed, "
                          "create-anyway or drop"},
};
// clang-format on

const SinkOption& OptionOf(const OptionSetter& setter) {
  const SinkOption* const found = std::ranges::find(kSinkOptions, setter, &SinkOption::setter);
  SLUICE_CHECK(found != std::end(kSinkOptions), "each setter has a row in the table");
  return *found;
}

template <typename Value>
StatusOr<Value> ParseAs(std::string_view text, [[maybe_unused]] ValueSyntax syntax) {
  if constexpr (std::is_same_v<Value, TimeSpan>) {
    SLUICE_ASSIGN_OR_RETURN(const Duration duration, syntax.parse_duration(text));
    return TimeSpan(absl::ToChronoNanoseconds(duration));
  } else if constexpr (std::is_same_v<Value, std::int64_t>) {
    return syntax.parse_bytes(text);
  } else if constexpr (std::is_same_v<Value, int>) {
    return ParseInteger<int>(text);
  } else if constexpr (std::is_same_v<Value, bool>) {
    return ParseBool(text);
  } else if constexpr (std::is_same_v<Value, DeliveryGuarantee>) {
    return ParseDeliveryGuarantee(text);
  } else {
    return ParseExpiredEnvelopePolicy(text);
  }
}

template <typename Builder, typename Value>
Status ParseAndSet(SinkDraft& draft, SetterOf<Builder, Value> setter, std::string_view text,
                   ValueSyntax syntax) {
  SLUICE_ASSIGN_OR_RETURN(const Value value, ParseAs<Value>(text, syntax));
  const std::tuple<SinkDraft&, WriterBuilder&, StagedBuilder&> builders(draft, draft.writer,
                                                                        draft.staged);
  (std::get<Builder&>(builders).*setter)(value);
  return {};
}

}  // namespace

StatusOr<SinkSettings> SinkDraft::Build(const ServiceLocation& service) const {
  SinkSettings settings;
  settings.guarantee = guarantee;
  SLUICE_ASSIGN_OR_RETURN(settings.writer_options, writer.Build());
  SLUICE_ASSIGN_OR_RETURN(const StagedOptions staged_options, staged.Build());
  if (is_exactly_once()) settings.staged_options = staged_options;
  SLUICE_RETURN_IF_ERROR(service.ApplyTo(&settings));
  SLUICE_RETURN_IF_ERROR(CheckClientSettings(settings));
  return settings;
}

std::string_view KeyOf(const OptionSetter& setter) { return OptionOf(setter).key; }

Status CheckRange(const OptionSetter& setter, std::int64_t value) {
  const SinkOption& option = OptionOf(setter);
  if (value >= option.min) return {};
  return InvalidArgument("{} must be at least {}, not {}", option.key, option.min, value);
}

Status CheckRange(const OptionSetter& setter, TimeSpan value) {
  const SinkOption& option = OptionOf(setter);
  if (!value.fits()) return InvalidArgument("{} must be at most 292 years", option.key);
  if (value.value().count() >= option.min) return {};
  return InvalidArgument("{} must be at least {}, not {}", option.key,
                         absl::FormatDuration(absl::Nanoseconds(option.min)),
                         absl::FormatDuration(absl::FromChrono(value.value())));
}

std::vector<OptionRow<SinkDraft>> SinkOptionRows(ValueSyntax syntax) {
  std::vector<OptionRow<SinkDraft>> rows;
  for (const SinkOption& option : kSinkOptions) {
    const auto set = [&option, syntax](SinkDraft& draft, std::string_view text) {
      return std::visit([&](auto setter) { return ParseAndSet(draft, setter, text, syntax); },
                        option.setter);
    };
    rows.push_back({option.key, OptionKind::kValue, option.value_form, option.help, set,
                    std::string(option.default_value)});
  }
  return rows;
}

}  // namespace sluice::sink
