// SPDX-License-Identifier: Apache-2.0
// The runner during a pause of its circuit breaker: which message starts next, and how the others
// wait (docs/adr/0021).
//
// Every lease that ends without an acknowledgement costs an attempt. A message that fails has used
// that attempt, so it is parked without its content. A retry that arrives has not, so its content
// is kept while there is room.
#include <algorithm>
#include <limits>
#include <utility>

#include "runner.h"

namespace sluice::consumer {
namespace {

using env::CircuitBreaker;
using Admission = CircuitBreaker::Admission;

/// A failed message is then redelivered, in case another consumer is not affected by the outage.
constexpr Duration kFailedParkMax = absl::Minutes(10);
/// Between two messages that are redelivered to serve as probes. Less than the time between probes.
constexpr Duration kRecallInterval = absl::Seconds(4);

/// So many retries are always parked, to serve as probes.
constexpr std::size_t kKeptMin = 8;

/// The message with the lowest rank is the best probe. Usually the rank is the attempt, so that the
/// probes are spread and create no dead letters.
///
/// But if a bad message blocks every ordering key, no probe can succeed until one of them has used
/// up its attempts. Overdue messages therefore come first, and the one with the most attempts first
/// of all: their rank is the negative attempt.
int ProbeRank(int attempt, env::MonotonicTime overdue_at, env::MonotonicTime now) {
  return now >= overdue_at ? -attempt : attempt;
}

/// Of equal ranks, the latest wins, because bad messages gather at the front of a backlog. Messages
/// whose attempts are not counted take turns.
template <typename Iterator, typename RankOf>
Iterator BestProbe(Iterator begin, Iterator end, RankOf rank_of) {
  Iterator best = begin;
  for (Iterator each = begin; each != end; ++each) {
    if (rank_of(*each) != 0 && rank_of(*each) <= rank_of(*best)) best = each;
  }
  return best;
}

int NextAttempt(int attempt) { return attempt > 0 ? attempt + 1 : 0; }

}  // namespace

// --- The state of the pause ---

void Runner::WatchPause(When now) {
  CircuitBreaker& breaker = *settings_.circuit_breaker;
  const bool was_paused = std::exchange(is_paused_, breaker.IsPaused(now));
  if (was_paused && !is_paused_) prefetch_.Reset();  // it has measured failures
  if (was_paused == is_paused_ && now < review_at_) return;
  review_at_ = env::After(now, CircuitBreaker::kPollInterval);
  if (parked_.empty()) return;
  breaker.OnHolding(now);
  ReviewParked(now);
}

void Runner::ReviewParked(When now) {
  std::erase_if(parked_.delayed(),
                [&](const ParkedMessages::Delayed& each) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
                  if (is_paused_ && !drain_until_ && now < each.until) return false;
                  receiver_->Unpark(each.lease);
                  return true;
                });
  const std::uint64_t expiries = expiries_;
  const bool has_expiry = std::exchange(reviewed_expiries_, expiries) != expiries;
  for (auto next = parked_.kept_begin(); next != parked_.kept_end();) {
    const auto kept = next++;
    const Delivery& first = kept->deliveries.front();
    const bool is_over = now >= kept->until || (is_paused_ && drain_until_);
    if (has_expiry && !receiver_->Holds(first.lease)) {
      waiting_.AddFirst(Unpark(kept));  // MakeJob discards it
    } else if (is_over && !settler_.AttemptOf(first.attempt).is_last()) {
      // A last attempt stays, because returning it would make a dead letter without a run.
      const bool has_key = !kept->key.empty();
      const std::vector<Delivery> deliveries = Unpark(kept);
      if (has_key) SuspendKeyOf(deliveries.front());
      for (const Delivery& each : deliveries) {
        receiver_->Return(each.lease, absl::ZeroDuration(), {});
      }
    }
  }
}

void Runner::StartPauseTimer(When now) {
  if (!is_paused_ && parked_.empty()) return;
  const When when = admit_at_ > now ? std::min(admit_at_, review_at_) : review_at_;
  if (when >= pause_timer_at_) return;
  pause_timer_at_ = when;
  context_.broker->timers().At(when, [weak = weak_from_this(), when] {
    const std::shared_ptr<Runner> runner = weak.lock();
    if (runner == nullptr) return;
    const env::MutexLock lock(runner->mutex_);
    if (runner->pause_timer_at_ != when) return;
    runner->pause_timer_at_ = When::max();
    runner->Schedule();
  });
}

// --- The next message ---

bool Runner::AdmitNext(When now) {
  CircuitBreaker& breaker = *settings_.circuit_breaker;
  // While draining, a message loses its attempt whether it runs or not.
  if (drain_until_) UnparkNext();
  Admission admission = Admission::kReserved;
  while (const Delivery* const next = waiting_.Next()) {
    if (!MayStart(*next)) {
      SkipNext();
      continue;
    }
    if (drain_until_) return Admit(Admission::kUntried, now);
    CircuitBreaker::Attempt attempt = settler_.AttemptOf(next->attempt);
    attempt.id = next->message.message_id();
    admission = breaker.Classify(attempt, now);
    if (admission == Admission::kUntried && !parked_.is_full()) {
      is_hesitating_ = false;
      return Admit(admission, now);
    }
    // Unless it is parked, a message expires after lease_max.
    is_hesitating_ =
        settings_.lease_max > CircuitBreaker::kLastAttemptReserve && !breaker.MaySkip(attempt, now);
    const bool may_skip = !is_hesitating_ || parked_.kept_count() < kKeptMin;
    if (admission == Admission::kUntried || !may_skip || !ParkNext(now)) break;
    admission = Admission::kReserved;
  }
  // Nothing untried can start, so the next call is a probe.
  const auto rank_of = [now](const ParkedMessages::Kept& each) {
    return ProbeRank(each.deliveries.front().attempt, each.overdue_at, now);
  };
  const auto kept = BestProbe(parked_.kept_begin(), parked_.kept_end(), rank_of);
  if (kept != parked_.kept_end() && MayProbe(rank_of(*kept), now)) {
    RecallForProbe(std::min(rank_of(*kept), 0), now);  // only an overdue one that ranks better
    if (!Admit(Admission::kProbe, now)) return false;
    waiting_.AddFirst(Unpark(kept));
    return true;
  }
  RecallForProbe(std::numeric_limits<int>::max(), now);
  if (admission != Admission::kReserved) return Admit(Admission::kProbe, now);
  admit_at_ = env::After(now, CircuitBreaker::kPollInterval);
  if (waiting_.size() > 0) breaker.OnHolding(now);
  return false;
}

bool Runner::Admit(Admission admission, When now) {
  const Duration wait = settings_.circuit_breaker->Admit(admission, now);
  admit_at_ = env::After(now, wait);
  return wait == absl::ZeroDuration();
}

// The reserve for a last attempt does not begin again with each pause. The first good message ends
// the pause, and the bad messages of the other keys then cause the next one.
Runner::When Runner::OverdueAt(const pubsub::PubsubMessage& message, When now) const {
  if (order_ == KeyOrder::kNone || message.ordering_key().empty()) return When::max();
  const Duration waited = settings_.circuit_breaker->TimeInPauses(message.message_id(), now);
  return env::After(now, std::max(CircuitBreaker::kLastAttemptReserve - waited, Duration()));
}

bool Runner::MayProbe(int rank, When now) const {
  return rank < 0 ||
         settings_.circuit_breaker->Classify(settler_.AttemptOf(rank), now) != Admission::kReserved;
}

void Runner::RecallForProbe(int rank_limit, When now) {
  if (now < recall_at_ || !parked_.has_room_for_content()) return;
  const auto rank_of = [now](const ParkedMessages::Delayed& each) {
    return ProbeRank(each.next_attempt, each.overdue_at, now);
  };
  const auto delayed = BestProbe(parked_.delayed().begin(), parked_.delayed().end(), rank_of);
  if (delayed == parked_.delayed().end()) return;
  if (rank_of(*delayed) >= rank_limit || !MayProbe(rank_of(*delayed), now)) return;
  recall_at_ = env::After(now, kRecallInterval);
  receiver_->Unpark(delayed->lease);
  parked_.delayed().erase(delayed);
}

// --- Parking ---

bool Runner::Park(Job& job, std::size_t index) {
  const env::MutexLock lock(mutex_);
  const When now = Now();
  if (job.receiver != receiver_ || drain_until_) return false;
  WatchPause(now);
  if (!is_paused_ || parked_.is_full() || !receiver_->Park(job.leases[index])) return false;
  parked_.delayed().push_back(
      {.lease = job.leases[index],
       .next_attempt = NextAttempt(job.messages[index].attempt().value_or(0)),
       .until = env::After(now, std::min(kFailedParkMax, settings_.lease_max)),
       .overdue_at = OverdueAt(job.messages[index].raw(), now)});
  StartPauseTimer(now);
  return true;
}

bool Runner::ParkNext(When now) {
  Delivery& next = *waiting_.Next();
  const bool keeps_content = parked_.has_room_for_content();
  if (parked_.is_full() || (!keeps_content && settler_.AttemptOf(next.attempt).is_last()) ||
      !receiver_->Park(next.lease)) {
    return false;
  }
  // It counts as a call that takes no time, so that a long run of retries is fetched quickly.
  prefetch_.OnBegin(now);
  prefetch_.OnEnd(now, now, 1);
  const std::string key = order_ == KeyOrder::kNone ? "" : next.message.ordering_key();
  const When until = env::After(now, settings_.lease_max);
  const When overdue_at = OverdueAt(next.message, now);
  if (!keeps_content) {
    if (!key.empty()) SuspendKeyOf(next);
    receiver_->Return(next.lease, absl::ZeroDuration(), {});
    parked_.delayed().push_back({.lease = next.lease,
                                 .next_attempt = NextAttempt(next.attempt),
                                 .until = until,
                                 .overdue_at = overdue_at});
    SkipNext();
    return true;
  }
  parked_.Keep(std::move(next), key, until, overdue_at);
  waiting_.Pop();
  if (key.empty()) return true;
  for (Delivery& later : waiting_.RemoveKey(key)) ParkBehind(std::move(later));
  waiting_.Unblock(key);
  return true;
}

void Runner::ParkBehind(Delivery delivery) {
  // Without room, it counts towards the receiver's limits, which then end the deliveries.
  if (!parked_.is_full() && parked_.has_room_for_content()) {
    static_cast<void>(receiver_->Park(delivery.lease));
  }
  parked_.KeepBehind(std::move(delivery));
}

std::vector<Delivery> Runner::Unpark(ParkedMessages::KeptIterator kept) {
  std::vector<Delivery> deliveries = parked_.Take(kept);
  for (const Delivery& each : deliveries) receiver_->Unpark(each.lease);
  return deliveries;
}

void Runner::UnparkNext() {
  // Not all at once: they would count as held, and the stream could not be read any more.
  if (parked_.kept_count() > 0 && std::cmp_less(waiting_.ready(), prefetch_.limit())) {
    waiting_.AddFirst(Unpark(parked_.kept_begin()));
  }
}

void Runner::SuspendKeyOf(const Delivery& delivery) {
  const LaterMessages later = order_ == KeyOrder::kService
                                  ? settler_.LaterMessagesFor(delivery.attempt)
                                  : LaterMessages::kReturned;
  static_cast<void>(receiver_->SuspendKey(delivery.lease, later));
}

}  // namespace sluice::consumer
