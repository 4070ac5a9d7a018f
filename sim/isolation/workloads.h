// SPDX-License-Identifier: Apache-2.0
#pragma once

// The ordinary workloads of the table (table.h). Unlike the worlds of world.h, they are not drawn
// at random, so their figures can be compared from one version of the scheduler to the next.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/isolation/world.h"

namespace sluice::sim::isolation {

/// What docs/reference/keys.md promises a group of tasks that have keys.
enum class Goal : std::uint8_t {
  kNone,
  kStartsSoon,    // each task starts within five seconds
  kKeepsHalf,     // the group gets half of the queue's rate
  kAsOnOwnHosts,  // each key starts about as soon as if it had its own host
  kSparesApi,     // the workload needs about the requests and the time that it needs without keys
  kIsNotStarved,  // the same, and the group's backlog gets a quarter of the successes
};

/// The tasks of one receiver.
struct Group {
  std::string name;
  Receiver receiver;
  Goal goal = Goal::kNone;
};

struct Workload {
  std::string name;
  std::vector<Group> groups;
  /// The world without its receivers. Faults last for its whole length unless they have an end.
  World setting = {.length = absl::Hours(2), .queues = {Queue{}}};
};

[[nodiscard]] std::vector<Workload> OrdinaryWorkloads();

}  // namespace sluice::sim::isolation
