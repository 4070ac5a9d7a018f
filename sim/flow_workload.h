// SPDX-License-Identifier: Apache-2.0
#pragma once

// Many receivers with different faults behind three queues: one with default settings, one with
// limits for each key, and one with ordered keys. The receivers check fairness, rate, concurrency
// and order from the requests that reach them, and the history must agree with them.

#include <memory>

#include "sim/workload.h"
#include "sim/world.h"

namespace sluice::sim {

std::unique_ptr<Workload> MakeFlowWorkload(World& world, Time chaos_end);

}  // namespace sluice::sim
