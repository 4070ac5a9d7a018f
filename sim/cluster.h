// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "sim/deployment.h"
#include "sim/world.h"

namespace sluice::sim {

/// Three nodes on a journal. They are killed, frozen and cut off, lose power or their disks, and
/// hand over. To the workloads a change of the owner is a restart.
std::unique_ptr<Deployment> MakeCluster(World& world, const Workloads& workloads);

}  // namespace sluice::sim
