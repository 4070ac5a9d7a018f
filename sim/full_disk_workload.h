// SPDX-License-Identifier: Apache-2.0
#pragma once

// Backlogs of tasks, messages, pushes and jobs that fail, expire or succeed (full_disk_clients.h),
// while another program keeps filling the disks of all nodes, at times completely. The workload
// checks that:
//
// - no write has to wait for space while the server has its reserve file;
// - every start, read, purge and deletion succeeds, and a deletion frees space;
// - healthy work drains while the disk stays full, and so does a backlog whose receiver is back;
// - no task or message gets an attempt too many;
// - once there is room, all work succeeds or becomes a dead letter, also if writes have waited, and
//   every standby catches up.

#include <memory>

#include "sim/workload.h"
#include "sim/world.h"

namespace sluice::sim {

std::unique_ptr<Workload> MakeFullDiskWorkload(World& world, Duration chaos_time);

}  // namespace sluice::sim
