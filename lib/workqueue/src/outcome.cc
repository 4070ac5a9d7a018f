// SPDX-License-Identifier: Apache-2.0
#include "outcome.h"

#include <algorithm>

#include "env/backoff.h"
#include "key_backoff.h"

namespace sluice::workqueue {
namespace {

// A floor cannot be undone, so a mistaken one must end.
constexpr Duration kFloorMax = absl::Hours(1);
constexpr Duration kLaterDelayMin = absl::Seconds(1);
constexpr int kSettlementRetriesMax = 4;
constexpr env::BackoffPolicy kSettlementBackoff{
    .initial = absl::Milliseconds(250), .max = absl::Seconds(2), .multiplier = 2, .jitter = {1, 2}};

/// Retries a settlement after transient errors of the store.
template <typename Call>
auto WithRetries(Context& context, const Call& call) {
  for (int failures = 1;; ++failures) {
    auto result = call();
    const Status& status = StatusIn(result);
    const bool is_transient = IsAmbiguous(status) || IsBusy(status) || IsStoreFull(status);
    if (!is_transient || failures > kSettlementRetriesMax) return result;
    context.wait(kSettlementBackoff.Delay(failures, context.random));
  }
}

class Settler {
 public:
  Settler(WorkQueue& queue, Claim& claim, const Outcome& outcome, const SettlementRules& rules)
      : context_(queue.context()), queue_(queue), claim_(claim), outcome_(outcome), rules_(rules) {}

  SettledRun Settle() {
    switch (outcome_.kind) {
      case Outcome::Kind::kDone:
        CompleteAfterNextKeys();
        break;
      case Outcome::Kind::kLater:
        RequeueLater();
        break;
      case Outcome::Kind::kUnknown:
        Report(FailureEvent::Action::kUnknown, outcome_.reason);
        break;
      default:
        SettleFailure(outcome_.reason);
    }
    return std::move(settled_);
  }

 private:
  void CompleteAfterNextKeys() {
    for (const Status& queued : queue_.EnqueueNextKeys(outcome_.next_keys)) {
      // The next run of this key queues all of them again.
      if (!queued.ok()) return SettleFailure(Message(queued));
    }
    Complete();
  }

  void RequeueLater() {
    const Duration delay = outcome_.is_floor ? std::min(outcome_.delay, kFloorMax) : outcome_.delay;
    Requeue({.delay = std::max(delay, kLaterDelayMin), .is_floor = outcome_.is_floor});
  }

  void SettleFailure(std::string_view reason) {
    const bool is_exhausted = rules_.attempts_max > 0 && claim_.attempts() >= rules_.attempts_max;
    if (rules_.was_stopped) {
      Requeue({.delay = InterruptedDelay(context_.random)});
      Report(FailureEvent::Action::kRequeued, reason);
    } else if (is_exhausted || outcome_.kind == Outcome::Kind::kDeadLetter) {
      settled_.status = WithRetries(context_, [&] { return claim_.DeadLetterWith(reason); });
      Report(FailureEvent::Action::kDeadLettered, reason);
    } else if (outcome_.kind == Outcome::Kind::kDropped) {
      Complete();
      Report(FailureEvent::Action::kDropped, outcome_.reason);
    } else {
      Requeue({.backoff_delay = BackoffOf(claim_.attempts())});
      Report(FailureEvent::Action::kRequeued, reason);
    }
  }

  Duration BackoffOf(std::int64_t attempt) {
    const Duration chosen = rules_.backoff ? rules_.backoff(attempt) : absl::ZeroDuration();
    if (chosen > absl::ZeroDuration()) return chosen;
    return FailureBackoff(context_.options).Delay(attempt, context_.random);
  }

  void Complete() {
    settled_.status =
        WithRetries(context_, [&] { return claim_.Complete(rules_.may_have_dead_letter); });
    settled_.is_complete = settled_.status.ok();
  }

  void Requeue(const RequeueOptions& options) {
    StatusOr<Requeued> requeued = WithRetries(context_, [&] { return claim_.Requeue(options); });
    settled_.status = requeued.status();
    if (requeued.ok()) settled_.queued = std::move(requeued->queued);
  }

  void Report(FailureEvent::Action action, std::string_view error) {
    settled_.failure =
        FailureEvent{.key = std::string(claim_.key()),
                     .error = std::string(error),
                     .attempts = claim_.attempts(),
                     .action = action,
                     .is_no_retry = outcome_.kind == Outcome::Kind::kDropped ||
                                    outcome_.kind == Outcome::Kind::kDeadLetter,
                     .is_infrastructure = outcome_.is_infrastructure || rules_.was_stopped};
  }

  Context& context_;
  WorkQueue& queue_;
  Claim& claim_;
  const Outcome& outcome_;
  const SettlementRules& rules_;
  SettledRun settled_;
};

}  // namespace

SettledRun Settle(WorkQueue& queue, Claim& claim, const Outcome& outcome,
                  const SettlementRules& rules) {
  return Settler(queue, claim, outcome, rules).Settle();
}

}  // namespace sluice::workqueue
