// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the properties of isolation (docs/reference/keys.md) against two runs of a world.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/isolation/run.h"

namespace sluice::sim::isolation {

struct Report {
  /// Each begins with the name of its property.
  std::vector<std::string> failures;
  std::map<std::string, std::uint64_t> counts;  // of what was checked
  std::uint64_t trace_hash = 0;
};

/// `quiet` is the run without the traffic that disturbs.
void CheckProperties(const World& world, const Record& full, const Record& quiet, Report* report);

}  // namespace sluice::sim::isolation
