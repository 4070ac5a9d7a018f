// SPDX-License-Identifier: Apache-2.0
#include "core/responsiveness.h"

#include <algorithm>

namespace sluice::core {
namespace {

constexpr std::int32_t kPermitsPerResponse = 2;
// Permits beyond this number are valid only for a moment. Otherwise a sender could save them during
// one burst, and spend them on a receiver that has begun to hang since.
constexpr std::int32_t kSavedPermitsMax = 2;
constexpr std::int64_t kPermitLifetimeMicros = 1'000'000;

// Requests are overdue when their mean age exceeds this multiple of the latency, plus a slack.
constexpr std::int64_t kOverdueFactor = 4;
constexpr std::int64_t kOverdueSlackMicros = 1'000'000;
constexpr std::int64_t kStalledSlackMicros = 3'000'000;

}  // namespace

void Responsiveness::Started(Time now) {
  const std::int64_t now_us = ToMicros(now);
  if (now_us - responded_us_ > kPermitLifetimeMicros) {
    permits_ = std::min(permits_, kSavedPermitsMax + kPermitsPerResponse);
  }
  permits_ = std::max(permits_ - 1, 0);
  has_started_since_response_ = true;
  ++open_;
  start_sum_us_ += static_cast<std::uint64_t>(now_us);
}

void Responsiveness::Ended(Time started_at, bool has_response, Time now) {
  const std::int64_t started_us = ToMicros(started_at);
  --open_;
  start_sum_us_ -= static_cast<std::uint64_t>(started_us);
  if (!has_response) {
    permits_ = 0;
    return;
  }
  responded_us_ = ToMicros(now);
  latency_us_ = std::max(responded_us_ - started_us, latency_us_ - latency_us_ / 8);
  if (has_started_since_response_) permits_ = std::min(permits_, kSavedPermitsMax);
  has_started_since_response_ = false;
  permits_ = IsOverdue(responded_us_, kOverdueSlackMicros) ? 0 : permits_ + kPermitsPerResponse;
}

bool Responsiveness::IsStalled(Time now) const {
  return IsOverdue(ToMicros(now), kStalledSlackMicros);
}

Duration Responsiveness::MeanAge(Time now) const {
  return absl::Microseconds(MeanAgeMicros(ToMicros(now)));
}

bool Responsiveness::IsOverdue(std::int64_t now_us, std::int64_t slack_us) const {
  return MeanAgeMicros(now_us) > kOverdueFactor * latency_us_ + slack_us;
}

std::int64_t Responsiveness::MeanAgeMicros(std::int64_t now_us) const {
  if (open_ == 0) return 0;
  const std::uint64_t now_sum =
      static_cast<std::uint64_t>(now_us) * static_cast<std::uint64_t>(open_);
  return static_cast<std::int64_t>(now_sum - start_sum_us_) / open_;
}

}  // namespace sluice::core
