// SPDX-License-Identifier: Apache-2.0
#include "core/responsiveness.h"

#include <algorithm>
#include <utility>

namespace sluice::core {
namespace {

constexpr Duration kRecentSuccessSpan = absl::Minutes(1);

// With fewer recent attempts, chance would often take a failure share of 5 % above the maximum.
constexpr std::int64_t kFirstAttemptsBeforeDecay = 128;
constexpr float kFewFailuresShareMax = 0.125F;

// Requests are overdue when their mean age exceeds this multiple of the latency, plus a slack.
constexpr std::int64_t kOverdueFactor = 4;
constexpr std::int64_t kOverdueSlackMicros = 1'000'000;
constexpr std::int64_t kStalledSlackMicros = 3'000'000;
constexpr std::int64_t kQuickMicros = 1'000'000;

std::int64_t MeanAgeOf(std::int64_t count, std::uint64_t start_sum_us, Time now) {
  if (count == 0) return 0;
  const std::uint64_t now_sum =
      static_cast<std::uint64_t>(ToMicros(now)) * static_cast<std::uint64_t>(count);
  return static_cast<std::int64_t>(now_sum - start_sum_us) / count;
}

}  // namespace

void Responsiveness::Started(const SentRequest& request) {
  load_.Add(request.bytes);
  unanswered_.Add(request.bytes);
  start_sum_us_ += static_cast<std::uint64_t>(ToMicros(request.start_time));
  starts_us_.insert(starts_us_.end(), ToMicros(request.start_time));
  if (request.is_retry) return;
  if (++first_attempts_ > static_cast<float>(kFirstAttemptsBeforeDecay + 2 * load_.slots)) {
    first_attempts_ /= 2;
    first_failures_ /= 2;
  }
}

void Responsiveness::Ended(const SentRequest& request, RequestEnd end, Time now) {
  load_.Remove(request.bytes);
  start_sum_us_ -= static_cast<std::uint64_t>(ToMicros(request.start_time));
  starts_us_.erase(starts_us_.find(ToMicros(request.start_time)));
  const bool is_failure = end == RequestEnd::kFailure || end == RequestEnd::kNoResponse;
  if (is_failure && !request.is_retry) ++first_failures_;
  if ((end == RequestEnd::kNoResponse || end == RequestEnd::kNotSent) && unanswered_.slots > 0) {
    unanswered_ = {unanswered_.slots - 1,
                   std::max<std::int64_t>(0, unanswered_.bytes - request.bytes)};
  }
  Observed(request, end, now);
}

void Responsiveness::Observed(const SentRequest& request, RequestEnd end, Time now) {
  if (end == RequestEnd::kNotSent) return;
  failures_in_row_ = end == RequestEnd::kSuccess ? 0 : failures_in_row_ + 1;
  if (end == RequestEnd::kNoResponse) return;
  if (end == RequestEnd::kSuccess) succeeded_at_ = now;
  unanswered_ = {};
  latency_us_ =
      std::max(ToMicros(now) - ToMicros(request.start_time), latency_us_ - latency_us_ / 8);
}

void Responsiveness::Reset() {
  Responsiveness fresh;
  fresh.earlier_count_ = open();
  fresh.earlier_start_sum_us_ = earlier_start_sum_us_ + start_sum_us_;
  *this = std::move(fresh);
}

void Responsiveness::EndedAfterReset(const SentRequest& request) {
  --earlier_count_;
  earlier_start_sum_us_ -= static_cast<std::uint64_t>(ToMicros(request.start_time));
}

bool Responsiveness::HasRecentSuccess(Time now) const {
  return now < succeeded_at_ + kRecentSuccessSpan;
}

bool Responsiveness::IsResponding(Time now) const {
  if (!HasRecentSuccess(now)) return false;
  if (starts_us_.empty()) return true;
  const auto oldest_us = static_cast<std::uint64_t>(*starts_us_.begin());
  return !IsOverdue(MeanAgeOf(load_.slots - 1, start_sum_us_ - oldest_us, now),
                    kOverdueSlackMicros);
}

bool Responsiveness::IsQuick(Time now) const {
  return HasRecentSuccess(now) && std::max(latency_us_, MeanAgeMicros(now)) < kQuickMicros;
}

bool Responsiveness::keeps_failing() const {
  return failures_in_row_ >= (has_succeeded() ? kSeveralFailures : 1);
}

bool Responsiveness::has_few_failures() const {
  return first_failures_ < first_attempts_ * kFewFailuresShareMax;
}

bool Responsiveness::IsStalled(Time now) const {
  return IsOverdue(MeanAgeMicros(now), kStalledSlackMicros);
}

Duration Responsiveness::MeanAge(Time now) const {
  return absl::Microseconds(MeanAgeOf(open(), start_sum_us_ + earlier_start_sum_us_, now));
}

bool Responsiveness::IsOverdue(std::int64_t age_us, std::int64_t slack_us) const {
  return age_us > kOverdueFactor * latency_us_ + slack_us;
}

std::int64_t Responsiveness::MeanAgeMicros(Time now) const {
  return MeanAgeOf(load_.slots, start_sum_us_, now);
}

}  // namespace sluice::core
