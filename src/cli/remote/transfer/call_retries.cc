// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/call_retries.h"

#include <atomic>
#include <chrono>

#include "cli/common/terminal.h"
#include "sluice/env/system.h"
#include "sluice/sink/failure.h"

namespace sluice::cli {
namespace {

/// Hundreds of calls can fail at once, so they share one notice for this long.
constexpr std::chrono::seconds kRetryNoticeInterval{10};

bool IsRetryNoticeDue(env::MonotonicTime now) {
  static std::atomic<env::MonotonicTime> next_notice;
  env::MonotonicTime due = next_notice;
  return now >= due && next_notice.compare_exchange_strong(due, now + kRetryNoticeInterval);
}

}  // namespace

std::optional<Duration> CallRetries::DelayAfter(const Status& outcome) {
  if (outcome.ok() || !sink::Failure(outcome).transient()) return std::nullopt;
  const env::MonotonicTime now = env::SteadyClock().Now();
  if (!deadline_) deadline_ = now + absl::ToChronoNanoseconds(patience_);
  if (now >= *deadline_) return std::nullopt;
  if (patience_ > kFirstCallPatience && IsRetryNoticeDue(now)) {
    PrintError("{}; retrying for up to {}", Message(outcome), absl::FormatDuration(patience_));
  }
  env::SystemRandom random;
  return backoff_.Next(random);
}

}  // namespace sluice::cli
