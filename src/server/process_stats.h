// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads this process's memory use, CPU time and number of file descriptors from the kernel.
//
// Threading: any thread.
// Failure: a number that cannot be read is reported as zero.

#include "telemetry/metrics.h"

namespace sluice::server {

/// `start_time` is copied to the result.
[[nodiscard]] telemetry::ProcessStats ReadProcessStats(Time start_time);

}  // namespace sluice::server
