// SPDX-License-Identifier: Apache-2.0
#pragma once

// Jobs that publish, or call a flaky target, every minute and on request. No occurrence may publish
// twice, and every run that was acknowledged or reached its target must end in a success.

#include <memory>

#include "sim/workload.h"
#include "sim/world.h"

namespace sluice::sim {

std::unique_ptr<Workload> MakeJobWorkload(World& world);

}  // namespace sluice::sim
