// SPDX-License-Identifier: Apache-2.0
#include "listener/cpu_limit.h"

#include <algorithm>
#include <cstdint>
#include <fstream>

#include "listener/control_groups.h"

namespace sluice::listener {

unsigned UsableCores(const std::string& root, unsigned machine_cores) {
  std::int64_t cores = std::max(machine_cores, 1U);
  for (const std::string& group : ControlGroupFolders("cpu", root)) {
    // Without a quota, version 2 has the word "max" and version 1 has -1.
    std::int64_t quota_us = 0;
    std::int64_t period_us = 0;
    if (!(std::ifstream(group + "/cpu.max") >> quota_us >> period_us)) {
      std::ifstream(group + "/cpu.cfs_quota_us") >> quota_us;
      std::ifstream(group + "/cpu.cfs_period_us") >> period_us;
    }
    if (quota_us > 0 && period_us > 0) cores = std::min(cores, ((quota_us - 1) / period_us) + 1);
  }
  return static_cast<unsigned>(cores);
}

}  // namespace sluice::listener
