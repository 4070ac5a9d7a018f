// SPDX-License-Identifier: Apache-2.0
#pragma once

// How many cores the process can keep busy. A small container on a large machine sees all of the
// machine's cores, but threads for that many would use up its CPU quota and starve the lane.
//
// Threading: any thread. Failure: what cannot be read sets no limit.

#include <string>
#include <thread>

namespace sluice::listener {

/// The smallest CPU quota of the process's control groups, rounded up, or the machine's cores if
/// those are fewer. It is at least 1. Only tests pass the arguments.
[[nodiscard]] unsigned UsableCores(const std::string& root = "",
                                   unsigned machine_cores = std::thread::hardware_concurrency());

}  // namespace sluice::listener
