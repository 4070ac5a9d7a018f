// SPDX-License-Identifier: Apache-2.0
#pragma once

// A wrapper for handlers that keeps an outage from using up the attempts of all keys. When a
// service that the handler depends on is down, every run fails, so the wrapper holds retries back
// until the service recovers.

#include <memory>

#include "sluice/env/circuit_breaker.h"
#include "sluice/workqueue/handler.h"

namespace sluice::workqueue {

/// Returns a handler that waits until `breaker` allows the run to start, then calls `handler` and
/// reports its outcome to `breaker`. A waiting key keeps its lease, and loses no attempt if the
/// dispatcher stops.
///
/// A waiting key also counts towards the concurrency limit, so waiting retries can keep new keys
/// from starting. Therefore prefer DispatcherOptions::circuit_breaker, unless the dispatcher is in
/// another process.
[[nodiscard]] Handler PauseDuringOutages(Handler handler,
                                         std::shared_ptr<env::CircuitBreaker> breaker);

}  // namespace sluice::workqueue
