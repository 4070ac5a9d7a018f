// SPDX-License-Identifier: Apache-2.0
#pragma once

// Queues with the options `results` and `events`, whose topic loses its subscription now and then.
// In every third run, the disk also fills up. The rules are:
//
// - A task is completed if and only if its topic has received exactly one result, which has the
//   bytes of one of its responses.
// - No attempt starts while the topic would not keep its result, or after a 2xx is durable.
// - A queue stops waiting as soon as its topic keeps results again.
// - While the disk has room, each dead letter has exactly one event.

#include <memory>

#include "sim/workload.h"
#include "sim/world.h"

namespace sluice::sim {

std::unique_ptr<Workload> MakeResultWorkload(World& world, Time chaos_end);

}  // namespace sluice::sim
