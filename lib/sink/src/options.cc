// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/options.h"

#include <limits>

namespace sluice::sink {
namespace {

constexpr std::int64_t kNanosPerMilli = 1'000'000;

Status TooLong(std::string_view name) {
  return InvalidArgument("{} must be at most {} ns, which is 292 years", name,
                         std::numeric_limits<std::int64_t>::max());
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

void WriterOptions::Builder::Positive(std::string_view name, std::int64_t value) {
  if (value <= 0 && refused_.ok()) {
    refused_ = InvalidArgument("{} must be above 0, not {}", name, value);
  }
}

WriterOptions::Milliseconds WriterOptions::Builder::WholeMillis(std::string_view name,
                                                                TimeSpan value) {
  if (!value.fits() && refused_.ok()) refused_ = TooLong(name);
  if (value.value().count() < kNanosPerMilli && refused_.ok()) {
    refused_ =
        InvalidArgument("{} must be at least 1 millisecond, the unit it is counted in, not {} ns",
                        name, value.value().count());
  }
  return std::chrono::duration_cast<Milliseconds>(value.value());
}

WriterOptions::Builder& WriterOptions::Builder::set_max_in_flight_tasks(int value) {
  Positive("max_in_flight_tasks", value);
  options_.max_in_flight_tasks_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_channel_pool_size(int value) {
  Positive("channel_pool_size", value);
  options_.channel_pool_size_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_recovery_initial_backoff(TimeSpan value) {
  options_.recovery_initial_ = WholeMillis("recovery_initial_backoff", value);
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_recovery_max_backoff(TimeSpan value) {
  options_.recovery_max_ = WholeMillis("recovery_max_backoff", value);
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_recovery_max_attempts(int value) {
  Positive("recovery_max_attempts", value);
  options_.recovery_attempts_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_not_found_recovery_initial_backoff(
    TimeSpan value) {
  options_.not_found_initial_ = WholeMillis("not_found_recovery_initial_backoff", value);
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_not_found_recovery_max_backoff(TimeSpan value) {
  options_.not_found_max_ = WholeMillis("not_found_recovery_max_backoff", value);
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_not_found_recovery_max_attempts(int value) {
  Positive("not_found_recovery_max_attempts", value);
  options_.not_found_attempts_ = value;
  return *this;
}

WriterOptions::Builder& WriterOptions::Builder::set_queue_wake_time(TimeSpan value) {
  if (!value.fits() && refused_.ok()) refused_ = TooLong("queue_wake_time");
  if (value.value().count() < 0 && refused_.ok()) {
    refused_ =
        InvalidArgument("queue_wake_time must be at least 0 ns, not {}", value.value().count());
  }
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
  SLUICE_RETURN_IF_ERROR(refused_);
  if (options_.recovery_max_ < options_.recovery_initial_) {
    return InvalidArgument(
        "recovery_max_backoff must not be below recovery_initial_backoff: {} ms < {} ms",
        options_.recovery_max_.count(), options_.recovery_initial_.count());
  }
  if (options_.not_found_max_ < options_.not_found_initial_) {
    return InvalidArgument(
        "not_found_recovery_max_backoff must not be below not_found_recovery_initial_backoff: {} "
        "ms "
        "< {} ms",
        options_.not_found_max_.count(), options_.not_found_initial_.count());
  }
  return options_;
}

std::int64_t StagedOptions::window_millis() const {
  return (name_retention_ - clock_skew_allowance_ - request_timeout_).count() / kNanosPerMilli;
}

StatusOr<std::int64_t> StagedOptions::DeadlineMillis(std::int64_t origin_millis) const {
  std::int64_t deadline = 0;
  if (__builtin_add_overflow(origin_millis, window_millis(), &deadline)) {
    return OutOfRange("the deadline of an envelope staged at {} ms is beyond 64 bits",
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

void StagedOptions::Builder::Require(bool holds, std::string_view name, std::string_view rule,
                                     std::int64_t value) {
  if (!holds && refused_.ok())
    refused_ = InvalidArgument("{} must be {}, not {}", name, rule, value);
}

StagedOptions::Nanoseconds StagedOptions::Builder::Span(std::string_view name, TimeSpan value,
                                                        Nanoseconds least) {
  if (!value.fits() && refused_.ok()) refused_ = TooLong(name);
  Require(value.value() >= least, name, fmt::format("at least {} ns", least.count()),
          value.value().count());
  return value.value();
}

StagedOptions::Builder& StagedOptions::Builder::set_name_retention(TimeSpan value) {
  options_.name_retention_ = Span("name_retention", value, Nanoseconds(1));
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_clock_skew_allowance(TimeSpan value) {
  options_.clock_skew_allowance_ = Span("clock_skew_allowance", value, Nanoseconds(0));
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_request_timeout(TimeSpan value) {
  options_.request_timeout_ = Span("request_timeout", value, Nanoseconds(1));
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_max_staged_tasks(int value) {
  Require(value > 0, "max_staged_tasks", "above 0", value);
  options_.max_staged_tasks_ = value;
  return *this;
}

StagedOptions::Builder& StagedOptions::Builder::set_max_staged_bytes(std::int64_t value) {
  Require(value > 0, "max_staged_bytes", "above 0", value);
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
  SLUICE_RETURN_IF_ERROR(refused_);
  const Nanoseconds retention = options_.name_retention_;
  const Nanoseconds skew = options_.clock_skew_allowance_;
  const Nanoseconds timeout = options_.request_timeout_;
  // Subtracted one after the other, since the sum of skew and timeout could overflow.
  if (skew >= retention || timeout >= retention - skew || options_.window_millis() < 1) {
    return InvalidArgument(
        "name_retention must exceed clock_skew_allowance + request_timeout by at least one whole "
        "millisecond: {} ns against {} ns + {} ns",
        retention.count(), skew.count(), timeout.count());
  }
  return options_;
}

}  // namespace sluice::sink
