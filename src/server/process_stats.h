// SPDX-License-Identifier: Apache-2.0
#pragma once

// Memory, CPU time and file descriptors of this process, from the kernel. Any thread. Failure:
// numbers that cannot be read are zero.

#include "telemetry/metrics.h"

namespace sluice::server {

/// `start_time` is copied to the result.
[[nodiscard]] telemetry::ProcessStats ReadProcessStats(Time start_time);

}  // namespace sluice::server
