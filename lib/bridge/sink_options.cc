// SPDX-License-Identifier: Apache-2.0
#include "bridge/sink_options.h"

#include <string_view>
#include <utility>

namespace sluice::bridge {
namespace {

using sink::StagedOptions;
using sink::WriterOptions;

/// What the options set, until their builders check the whole.
struct Draft : ServiceDraft {
  SinkOptions result;
  WriterOptions::Builder writer;
  StagedOptions::Builder staged;
};

using Setter = OptionTable<Draft>::mapped_type;

/// A setter of one of the two builders, for values that `parse` reads.
template <typename Builder, typename Argument, typename Parse>
Setter Set(Builder Draft::* builder, Builder& (Builder::*setter)(Argument), Parse parse) {
  return [=](std::string_view text, Draft* draft) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const auto value, parse(text));
    (draft->*builder.*setter)(value);
    return {};
  };
}

void AddOwnOptions(OptionTable<Draft>* table) {
  (*table)["queue"] = [](std::string_view value, Draft* draft) -> Status {
    SLUICE_ASSIGN_OR_RETURN(draft->result.queue, sink::QueueDestination::Parse(value));
    return {};
  };
  (*table)["client-metrics"] = [](std::string_view value, Draft* draft) -> Status {
    SLUICE_ASSIGN_OR_RETURN(draft->result.counts_calls, ParseSwitch(value));
    return {};
  };
  (*table)["sink.delivery-guarantee"] = [](std::string_view value, Draft* draft) -> Status {
    SLUICE_ASSIGN_OR_RETURN(draft->result.settings.guarantee, sink::ParseDeliveryGuarantee(value));
    return {};
  };
}

const OptionTable<Draft>& Table() {
  static const auto* const kTable = [] {
    using W = WriterOptions::Builder;
    using S = StagedOptions::Builder;
    auto* table = new OptionTable<Draft>;
    AddServiceOptions(table);
    AddOwnOptions(table);
    const auto writer = [table](std::string_view key, auto setter, auto parse) {
      (*table)[key] = Set(&Draft::writer, setter, parse);
    };
    writer("sink.in-flight.max-tasks", &W::set_max_in_flight_tasks, ParseNumber<int>);
    writer("sink.channel-pool-size", &W::set_channel_pool_size, ParseNumber<int>);
    writer("sink.recovery.initial-backoff", &W::set_recovery_initial_backoff, ParseNanoseconds);
    writer("sink.recovery.max-backoff", &W::set_recovery_max_backoff, ParseNanoseconds);
    writer("sink.recovery.max-attempts", &W::set_recovery_max_attempts, ParseNumber<int>);
    writer("sink.recovery.not-found.initial-backoff", &W::set_not_found_recovery_initial_backoff,
           ParseNanoseconds);
    writer("sink.recovery.not-found.max-backoff", &W::set_not_found_recovery_max_backoff,
           ParseNanoseconds);
    writer("sink.recovery.not-found.max-attempts", &W::set_not_found_recovery_max_attempts,
           ParseNumber<int>);
    writer("sink.recovery.queue-wake-time", &W::set_queue_wake_time, ParseNanoseconds);
    writer("sink.metrics.per-destination", &W::set_per_destination_metrics, ParseSwitch);
    writer("sink.startup-guard", &W::set_startup_guard, ParseSwitch);
    const auto staged = [table](std::string_view key, auto setter, auto parse) {
      (*table)[key] = Set(&Draft::staged, setter, parse);
    };
    staged("sink.staged.name-retention", &S::set_name_retention, ParseNanoseconds);
    staged("sink.staged.clock-skew-allowance", &S::set_clock_skew_allowance, ParseNanoseconds);
    staged("sink.staged.request-timeout", &S::set_request_timeout, ParseNanoseconds);
    staged("sink.staged.max-tasks", &S::set_max_staged_tasks, ParseNumber<int>);
    staged("sink.staged.max-bytes", &S::set_max_staged_bytes, ParseNumber<std::int64_t>);
    staged("sink.staged.verify-queue-retention", &S::set_verify_queue_retention, ParseSwitch);
    staged("sink.staged.expired-envelope-policy", &S::set_expired_envelope_policy,
           sink::ParseExpiredEnvelopePolicy);
    return table;
  }();
  return *kTable;
}

}  // namespace

StatusOr<SinkOptions> ParseSinkOptions(const OpenRequest& request) {
  Draft draft;
  SLUICE_RETURN_IF_ERROR(SetOptions(Table(), request.options, &draft));
  SinkOptions& result = draft.result;
  SLUICE_ASSIGN_OR_RETURN(result.settings.writer_options, draft.writer.Build());
  SLUICE_ASSIGN_OR_RETURN(const StagedOptions staged, draft.staged.Build());
  if (result.is_exactly_once()) result.settings.staged_options = staged;
  SLUICE_ASSIGN_OR_RETURN(result.settings.endpoint, draft.Endpoint());
  result.settings.emulator_endpoint = draft.emulator_endpoint;
  result.settings.service_account_key_file = draft.service_account_key_file;
  SLUICE_RETURN_IF_ERROR(sink::CheckSettings(result.settings, result.queue.has_value()));
  if (request.role == Role::kCommitter && !result.is_exactly_once()) {
    return InvalidArgument("only exactly-once delivery has a committer");
  }
  return std::move(result);
}

}  // namespace sluice::bridge
