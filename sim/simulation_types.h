// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options and the report of a simulated run.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/sabotage.h"

namespace sluice::sim {

/// Which APIs the simulated clients use. Both share the lane, the log and the store. kFlows
/// creates tasks for many receivers (flow_workload.h). kFullDisk uses both APIs on a disk that
/// fills up (full_disk_workload.h). kResults has queues that publish (result_workload.h).
enum class Clients : std::uint8_t { kTasks, kMessages, kBoth, kFlows, kJobs, kFullDisk, kResults };

struct SimulationOptions {
  bool is_verbose = false;  // prints every event
  Sabotage sabotage = Sabotage::kNone;
  Clients clients = Clients::kTasks;
  bool is_cluster = false;
};

struct SimulationReport {
  std::uint64_t seed = 0;
  std::vector<std::string> failures;  // empty: the run passed
  std::uint64_t trace_hash = 0;       // of all events; equal if the runs are
  std::uint64_t events = 0;
  /// Events by kind. A kind that stays at zero is a code path that is not covered.
  std::map<std::string, std::uint64_t> counts;
};

}  // namespace sluice::sim
