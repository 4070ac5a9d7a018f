// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/options.h"

#include "sink_option_table.h"  // tidy: allow(include-cycle) its rows name these setters
#include "sluice/time.h"

namespace sluice::sink {
namespace {

constexpr std::int64_t kNanosPerMilli = 1'000'000;

std::string SpanText(std::chrono::nanoseconds span) {
  return absl::FormatDuration(absl::FromChrono(span));
}

Status CheckBackoffs(const OptionSetter& set_initial, std::chrono::milliseconds initial,
                     const OptionSetter& set_max, std::chrono::milliseconds max) {
  if (initial <= max) return {};
  return InvalidArgument("{} ({}) must not be less than {} ({})", KeyOf(set_max), SpanText(max),
                         KeyOf(set_initial), SpanText(initial));
}

}  // namespace

std::string_view ToString(DeliveryGuarantee guarantee) {
  return guarantee == DeliveryGuarantee::kExactlyOnce ? "exactly-once" : "at-least-once";
}

std::string_view ToString(ExpiredEnvelopePolicy policy) {
  switch (policy) {
    case ExpiredEnvelopePolicy::kAssumeCommitted:
      return "assume-committed";
    case ExpiredEnvelopePolicy::kCreateAnyway:
      return "create-anyway";
    case ExpiredEnvelopePolicy::kDrop:
      return "drop";
    case ExpiredEnvelopePolicy::kFail:
      break;
  }
  return "fail";
}

StatusOr<DeliveryGuarantee> ParseDeliveryGuarantee(std::string_view text) {
  for (const auto value : {DeliveryGuarantee::kAtLeastOnce, DeliveryGuarantee::kExactlyOnce}) {
    if (text == ToString(value)) return value;
  }
  return InvalidArgument("the delivery guarantee must be at-least-once or exactly-once, not \"{}\"",
                         text);
}

StatusOr<ExpiredEnvelopePolicy> ParseExpiredEnvelopePolicy(std::string_view text) {
  using Policy = ExpiredEnvelopePolicy;
  for (const auto value :
       {Policy::kFail, Policy::kAssumeCommitted, Policy::kCreateAnyway, Policy::kDrop}) {
    if (text == ToString(value)) return value;
  }
  return InvalidArgument(
      "the policy for expired envelopes must be fail, assume-committed, create-anyway or drop, not "
      "\"{}\"",
      text);
}

std::string WriterOptions::ToString() const {
  return fmt::format(
      "max_in_flight_tasks={}, channel_pool_size={}, recovery_initial_backoff={}ms, "
      "recovery_max_backoff={}ms, recovery_max_attempts={}, "
      "not_found_recovery_initial_backoff={}ms, "
      "not_found_recovery_max_backoff={}ms, not_found_recovery_max_attempts={}, "
      "queue_wake_time={}ms, per_destination_metrics={}, startup_guard={}",
      max_in_flight_tasks_, channel_pool_size_ ? std::to_string(*channel_pool_size_) : "default",
      recovery_initial_.count(), recovery_max_.count(), recovery_attempts_,
      not_found_initial_.count(), not_found_max_.count(), not_found_attempts_,
      queue_wake_time_.count(), per_destination_metrics_, startup_guard_);
}

WriterOptions::Builder& WriterOptions::Builder::set_max_in_flight_tasks(int value) {
  error_.Update(CheckRange(&Builder::set_max_in_flight_tasks, value));
  options_.max_in_flight_tasks_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_channel_pool_size(int value) {
  error_.Update(CheckRange(&Builder::set_channel_pool_size, value));
  options_.channel_pool_size_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_recovery_initial_backoff(TimeSpan value) {
  error_.Update(CheckRange(&Builder::set_recovery_initial_backoff, value));
  options_.recovery_initial_ = std::chrono::floor<Milliseconds>(value.value());
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_recovery_max_backoff(TimeSpan value) {
  error_.Update(CheckRange(&Builder::set_recovery_max_backoff, value));
  options_.recovery_max_ = std::chrono::floor<Milliseconds>(value.value());
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_recovery_max_attempts(int value) {
  error_.Update(CheckRange(&Builder::set_recovery_max_attempts, value));
  options_.recovery_attempts_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_not_found_recovery_initial_backoff(
    TimeSpan value) {
  error_.Update(CheckRange(&Builder::set_not_found_recovery_initial_backoff, value));
  options_.not_found_initial_ = std::chrono::floor<Milliseconds>(value.value());
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_not_found_recovery_max_backoff(TimeSpan value) {
  error_.Update(CheckRange(&Builder::set_not_found_recovery_max_backoff, value));
  options_.not_found_max_ = std::chrono::floor<Milliseconds>(value.value());
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_not_found_recovery_max_attempts(int value) {
  error_.Update(CheckRange(&Builder::set_not_found_recovery_max_attempts, value));
  options_.not_found_attempts_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_queue_wake_time(TimeSpan value) {
  error_.Update(CheckRange(&Builder::set_queue_wake_time, value));
  options_.queue_wake_time_ = std::chrono::ceil<Milliseconds>(value.value());
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_per_destination_metrics(bool value) {
  options_.per_destination_metrics_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_startup_guard(bool value) {
  options_.startup_guard_ = value;
  return *this;
}

StatusOr<WriterOptions> WriterOptions::Builder::Build() const {
  SLUICE_RETURN_IF_ERROR(error_);
  SLUICE_RETURN_IF_ERROR(CheckBackoffs(&Builder::set_recovery_initial_backoff,
                                       options_.recovery_initial_,
                                       &Builder::set_recovery_max_backoff, options_.recovery_max_));
  SLUICE_RETURN_IF_ERROR(
      CheckBackoffs(&Builder::set_not_found_recovery_initial_backoff, options_.not_found_initial_,
                    &Builder::set_not_found_recovery_max_backoff, options_.not_found_max_));
  return options_;
}

std::int64_t StagedOptions::window_millis() const {
  return (name_retention_ - clock_skew_allowance_ - request_timeout_).count() / kNanosPerMilli;
}

StatusOr<std::int64_t> StagedOptions::DeadlineMillis(std::int64_t origin_millis) const {
  std::int64_t deadline = 0;
  if (__builtin_add_overflow(origin_millis, window_millis(), &deadline)) {
    return OutOfRange("the deadline of an envelope staged at {} ms overflows 64 bits",
                      origin_millis);
  }
  return deadline;
}

std::string StagedOptions::ToString() const {
  return fmt::format(
      "name_retention={}ns, clock_skew_allowance={}ns, request_timeout={}ns, max_staged_tasks={}, "
      "max_staged_bytes={}, verify_queue_retention={}, expired_envelope_policy={}",
      name_retention_.count(), clock_skew_allowance_.count(), request_timeout_.count(),
      max_staged_tasks_, max_staged_bytes_, verify_queue_retention_,
      sluice::sink::ToString(policy_));
}

StagedOptions::Builder& StagedOptions::Builder::set_name_retention(TimeSpan value) {
  error_.Update(CheckRange(&Builder::set_name_retention, value));
  options_.name_retention_ = value.value();
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_clock_skew_allowance(TimeSpan value) {
  error_.Update(CheckRange(&Builder::set_clock_skew_allowance, value));
  options_.clock_skew_allowance_ = value.value();
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_request_timeout(TimeSpan value) {
  error_.Update(CheckRange(&Builder::set_request_timeout, value));
  options_.request_timeout_ = value.value();
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_max_staged_tasks(int value) {
  error_.Update(CheckRange(&Builder::set_max_staged_tasks, value));
  options_.max_staged_tasks_ = value;
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_max_staged_bytes(std::int64_t value) {
  error_.Update(CheckRange(&Builder::set_max_staged_bytes, value));
  options_.max_staged_bytes_ = value;
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_verify_queue_retention(bool value) {
  options_.verify_queue_retention_ = value;
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_expired_envelope_policy(
    ExpiredEnvelopePolicy value) {
  options_.policy_ = value;
  return *this;
}

StatusOr<StagedOptions> StagedOptions::Builder::Build() const {
  SLUICE_RETURN_IF_ERROR(error_);
  const Nanoseconds retention = options_.name_retention_;
  const Nanoseconds skew = options_.clock_skew_allowance_;
  const Nanoseconds timeout = options_.request_timeout_;
  // Subtracted one after the other, since the sum of skew and timeout could overflow.
  if (skew >= retention || timeout >= retention - skew || options_.window_millis() < 1) {
    return InvalidArgument(
        "{} ({}) must exceed {} ({}) + {} ({}) by at least one whole millisecond",
        KeyOf(&Builder::set_name_retention), SpanText(retention),
        KeyOf(&Builder::set_clock_skew_allowance), SpanText(skew),
        KeyOf(&Builder::set_request_timeout), SpanText(timeout));
  }
  return options_;
}

}  // namespace sluice::sink
