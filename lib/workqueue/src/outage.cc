// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/outage.h"

#include <algorithm>
#include <utility>

#include "env/sleep.h"
#include "outage_gate.h"
#include "sluice/env/system.h"

namespace sluice::workqueue {

Handler PauseDuringOutages(Handler handler, std::shared_ptr<env::CircuitBreaker> breaker) {
  return [handler = std::move(handler), breaker = std::move(breaker)](const Run& run) {
    const env::SteadyClock clock;
    const env::CircuitBreaker::Attempt attempt{
        .id = run.key, .number = run.attempt, .number_max = run.attempts_max};
    for (;;) {
      const env::MonotonicTime now = clock.Now();
      // A reserved attempt could keep the only worker, and with it all probes, waiting.
      const auto admission =
          std::min(breaker->Classify(attempt, now), env::CircuitBreaker::Admission::kProbe);
      const Duration wait = breaker->Admit(admission, now);
      if (wait == absl::ZeroDuration()) break;
      if (!env::SleepFor(wait, run.stop)) return Outcome::Failed("stopped during a pause");
    }
    Outcome outcome = handler(run);
    ReportOutcome(*breaker, run, outcome, clock.Now());
    return outcome;
  };
}

}  // namespace sluice::workqueue
