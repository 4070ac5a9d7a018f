// SPDX-License-Identifier: Apache-2.0
#include "cli/consume/consume_watch.h"

#include <algorithm>

#include "cli/common/terminal.h"
#include "env/sleep.h"

namespace sluice::cli {
namespace {

constexpr Duration kWatchInterval = absl::Milliseconds(250);
constexpr Duration kProbeRetryInterval = absl::Seconds(1);
constexpr Duration kWaitExplained = absl::Seconds(5);
/// Services close streams from time to time, so a long idle time cannot require a single one.
constexpr Duration kStreamAgeEnough = absl::Seconds(10);
/// The default and the limit of a retry policy's maximum backoff.
constexpr Duration kServiceBackoffMax = absl::Minutes(10);

/// The longest time for which the service holds back a returned message. An error means that the
/// service did not respond, or has no such subscription.
StatusOr<Duration> ReadServiceBackoff(const EmptyWatch& watch) {
  const auto found = watch.broker->GetSubscription(watch.subscription);
  // Receiving needs no permission to read the subscription.
  if (absl::IsPermissionDenied(found.status())) return kServiceBackoffMax;
  if (!found.ok()) return found.status();
  if (!found->has_retry_policy()) return absl::ZeroDuration();
  if (!found->retry_policy().has_maximum_backoff()) return kServiceBackoffMax;
  const auto& backoff = found->retry_policy().maximum_backoff();
  return absl::Seconds(backoff.seconds()) + absl::Nanoseconds(backoff.nanos());
}

bool LooksEmpty(const EmptyWatch& watch, Duration service_backoff) {
  using When = PendingMessages::When;
  const When held_until = watch.breaker != nullptr ? watch.breaker->holds_until() : When::min();
  const std::optional<When> since = watch.pending->IdleSince(service_backoff, held_until);
  const When now = watch.broker->timers().Now();
  if (!since || now < held_until) return false;
  const Duration quiet = absl::FromChrono(now - *since);
  return quiet >= watch.idle &&
         watch.consumer->StreamAge() >= std::min(watch.idle, kStreamAgeEnough);
}

/// Returns whether this process has handled nothing for the idle time, but has returned messages.
bool OnlyAwaitsRetries(const EmptyWatch& watch) {
  const std::optional<PendingMessages::When> since = watch.pending->OnlyReturnedSince();
  return since && watch.broker->timers().Now() >= env::After(*since, watch.idle);
}

/// Returns whether there is a wait that is long enough to need an explanation.
bool ExplainWait(const EmptyWatch& watch, Duration service_backoff) {
  const std::optional<PendingMessages::When> since = watch.pending->IdleSince(service_backoff);
  if (!since) return false;
  const Duration left = absl::FromChrono(*since - watch.broker->timers().Now());
  if (left < kWaitExplained) return false;
  PrintError("not empty yet: waiting up to {} for a retry",
             absl::FormatDuration(absl::Ceil(left, absl::Seconds(1))));
  return true;
}

}  // namespace

void PendingMessages::OnBegin(std::string_view id) {
  const env::MutexLock lock(mutex_);
  ++running_;
  ++unsettled_;
  if (const auto entry = returned_.find(id); entry != returned_.end()) returned_.erase(entry);
}

void PendingMessages::OnEnd(When now) {
  const env::MutexLock lock(mutex_);
  --running_;
  last_activity_ = std::max(last_activity_, now);
}

void PendingMessages::OnDisposition(std::string_view id, const consumer::Disposition& disposition,
                                    When now) {
  const env::MutexLock lock(mutex_);
  if (unsettled_ > 0) --unsettled_;  // a message can be settled without a command
  last_activity_ = std::max(last_activity_, now);
  if (disposition.kind != consumer::Disposition::Kind::kReturned) return;
  const When due = env::After(now, disposition.delay);
  if (returned_.size() < kReturnedMax) {
    returned_.insert_or_assign(std::string(id), due);
  } else {
    overflow_ = std::max(overflow_.value_or(due), due);
  }
}

std::optional<PendingMessages::When> PendingMessages::IdleSince(Duration service_backoff,
                                                                When held_until) const {
  const env::MutexLock lock(mutex_);
  if (running_ > 0 || unsettled_ > 0) return std::nullopt;
  std::optional<When> latest = overflow_;
  for (const auto& [id, due] : returned_) latest = std::max(latest.value_or(due), due);
  if (!latest) return last_activity_;
  return std::max(last_activity_, env::After(std::max(*latest, held_until), service_backoff));
}

std::optional<PendingMessages::When> PendingMessages::OnlyReturnedSince() const {
  const env::MutexLock lock(mutex_);
  if (running_ > 0 || unsettled_ > 0 || (returned_.empty() && !overflow_)) return std::nullopt;
  return last_activity_;
}

bool WaitUntilEmpty(const EmptyWatch& watch, const std::stop_token& stop) {
  Duration service_backoff = absl::ZeroDuration();
  bool has_explained = false;
  while (env::SleepFor(kWatchInterval, stop)) {
    has_explained = has_explained || ExplainWait(watch, service_backoff);
    if (!LooksEmpty(watch, service_backoff)) {
      if (!OnlyAwaitsRetries(watch)) continue;
      // Another consumer may have finished them.
      if (watch.backlog->IsReportedEmpty(stop) && OnlyAwaitsRetries(watch)) return true;
      if (!env::SleepFor(kProbeRetryInterval, stop)) break;
      continue;
    }
    // A connection that has died silently delivers nothing, either.
    const StatusOr<Duration> response = ReadServiceBackoff(watch);
    service_backoff = response.value_or(service_backoff);
    if (!LooksEmpty(watch, service_backoff)) continue;  // a retry of our own takes longer
    if (response.ok() && watch.backlog->ShouldWait(stop)) continue;
    // If the connection has only just recovered, its messages may follow the response.
    if (!env::SleepFor(response.ok() ? kWatchInterval : kProbeRetryInterval, stop)) break;
    if (response.ok() && LooksEmpty(watch, service_backoff)) return true;
  }
  return false;
}

}  // namespace sluice::cli
