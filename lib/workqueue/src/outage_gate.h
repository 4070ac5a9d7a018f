// SPDX-License-Identifier: Apache-2.0
#pragma once

// A dispatcher's circuit breaker, in terms of queued keys and the queue's clock.
//
// Threading: any thread. Ownership: the context and the breaker outlive it.

#include <algorithm>
#include <cstdint>

#include "context.h"
#include "sluice/env/circuit_breaker.h"
#include "sluice/env/system.h"
#include "sluice/workqueue/handler.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::workqueue {

/// Only a plain failure points to an outage, and only a completed key to its end.
inline void ReportOutcome(env::CircuitBreaker& breaker, const Run& run, const Outcome& outcome,
                          env::MonotonicTime now) {
  if (outcome.kind == Outcome::Kind::kDone) breaker.OnSuccess();
  if (outcome.kind == Outcome::Kind::kFailed && !run.stop.stop_requested()) {
    breaker.OnFailure(run.key, outcome.reason, now);
  }
}

class OutageGate {
 public:
  using Admission = env::CircuitBreaker::Admission;

  /// Without a breaker, there is never a pause.
  OutageGate(const Context* context, env::CircuitBreaker* breaker, std::int64_t attempts_max)
      : context_(*context),
        breaker_(breaker),
        attempts_max_(attempts_max),
        origin_(env::SteadyClock().Now() - absl::ToChronoNanoseconds(context->Elapsed())) {}

  [[nodiscard]] bool IsPaused() const { return breaker_ != nullptr && breaker_->IsPaused(Now()); }
  /// Whether a key that has failed once could probe only with its last attempt.
  [[nodiscard]] bool needs_untried_probes() const { return attempts_max_ == 2; }
  /// These two are for a pause; see CircuitBreaker.
  [[nodiscard]] Admission Classify(const Object& queued) const {
    const std::int64_t number = std::max<std::int64_t>(AttemptsOf(queued.metadata), 0) + 1;
    return breaker_->Classify({.number = number, .number_max = attempts_max_}, Now());
  }
  [[nodiscard]] Duration Admit(Admission admission) const {
    return breaker_->Admit(admission, Now());
  }

  /// The key could not be claimed, usually because another process was faster.
  void OnLostClaim(const Object& queued) const {
    if (IsPaused()) breaker_->Refund(Classify(queued), Now());
  }
  void OnOutcome(const Run& run, const Outcome& outcome) const {
    if (breaker_ != nullptr) ReportOutcome(*breaker_, run, outcome, Now());
  }

 private:
  [[nodiscard]] env::MonotonicTime Now() const {
    return origin_ + absl::ToChronoNanoseconds(context_.Elapsed());
  }

  const Context& context_;
  env::CircuitBreaker* const breaker_;
  const std::int64_t attempts_max_;
  /// Aligns the queue's clock with the steady one, which other users of the breaker read.
  const env::MonotonicTime origin_;
};

}  // namespace sluice::workqueue
