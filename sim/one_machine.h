// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "sim/deployment.h"
#include "sim/world.h"

namespace sluice::sim {

/// One server, which is killed, suspended, loses power or has disk errors.
std::unique_ptr<Deployment> MakeOneMachine(World& world, const Workloads& workloads);

}  // namespace sluice::sim
