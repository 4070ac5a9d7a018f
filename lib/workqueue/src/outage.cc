// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/outage.h"

#include <utility>

#include "env/sleep.h"
#include "sluice/env/system.h"

namespace sluice::workqueue {

Handler PauseDuringOutages(Handler handler, std::shared_ptr<env::CircuitBreaker> breaker) {
  return [handler = std::move(handler), breaker = std::move(breaker)](const Run& run) {
    const env::SteadyClock clock;
    while (!breaker->MayStart(run.key, clock.Now())) {
      if (!env::SleepFor(env::CircuitBreaker::kPollInterval, run.stop)) {
        return Outcome::Failed("stopped during a pause");
      }
    }
    Outcome outcome = handler(run);
    if (outcome.kind == Outcome::Kind::kDone) breaker->OnSuccess();
    if (outcome.kind == Outcome::Kind::kFailed && !run.stop.stop_requested()) {
      breaker->OnFailure(run.key, outcome.reason, clock.Now());
    }
    return outcome;
  };
}

}  // namespace sluice::workqueue
