// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps an outage from using up the attempts of all keys.

#include <memory>

#include "sluice/env/circuit_breaker.h"
#include "sluice/workqueue/handler.h"

namespace sluice::workqueue {

/// Returns a handler that reports the results of `handler` to `breaker`, and waits while that has
/// paused. A waiting key keeps its lease, and loses no attempt if the dispatcher stops.
[[nodiscard]] Handler PauseDuringOutages(Handler handler,
                                         std::shared_ptr<env::CircuitBreaker> breaker);

}  // namespace sluice::workqueue
