// SPDX-License-Identifier: Apache-2.0
#pragma once

// A deterministic simulation of the whole engine. Workloads simulate clients and targets, while
// the server is killed, loses power or has disk errors. After a while the faults stop,
// and everything must drain. The same seed always produces the same sequence of events.

#include <cstdint>

#include "sim/simulation_types.h"

namespace sluice::sim {

SimulationReport RunSimulation(std::uint64_t seed, const SimulationOptions& options);

}  // namespace sluice::sim
