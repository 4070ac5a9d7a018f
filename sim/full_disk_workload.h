// SPDX-License-Identifier: Apache-2.0
#pragma once

// Backlogs of large tasks and messages that fail, expire or succeed, while another program keeps
// filling the disk down to half of the reserve. The workload checks that:
//
// - no write fails for lack of space, and every start, purge and deletion succeeds;
// - a queue without failures drains, and good messages are delivered, while the disk stays full;
// - no task or message gets an attempt too many;
// - once there is room, all work has succeeded or is a dead letter.
//
// It needs a single server, because a standby writes whatever fits on the owner's disk.

#include <memory>

#include "sim/workload.h"
#include "sim/world.h"

namespace sluice::sim {

std::unique_ptr<Workload> MakeFullDiskWorkload(World& world, Duration chaos_time);

}  // namespace sluice::sim
