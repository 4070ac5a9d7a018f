// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps an outage from using up the attempts of all keys.

#include <memory>

#include "sluice/env/circuit_breaker.h"
#include "sluice/workqueue/handler.h"

namespace sluice::workqueue {

/// Returns a handler that reports the results of `handler` to `breaker`, and waits until that
/// admits the run. A waiting key keeps its lease, and loses no attempt if the dispatcher stops. It
/// also keeps its worker, so that retries can block untried keys. Prefer
/// DispatcherOptions::circuit_breaker, unless the dispatcher is in another process.
[[nodiscard]] Handler PauseDuringOutages(Handler handler,
                                         std::shared_ptr<env::CircuitBreaker> breaker);

}  // namespace sluice::workqueue
