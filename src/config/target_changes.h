// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes for the log how the target overrides of a queue change.

#include <string>
#include <vector>

#include "core/tasks/target.h"

namespace sluice::config {

/// Lists each setting that differs, as in `http_target.host a.test -> b.test`. The values of paths,
/// queries, audiences and headers are hidden, because they may contain secrets.
[[nodiscard]] std::vector<std::string> DescribeTargetChanges(const core::QueueTargets& before,
                                                             const core::QueueTargets& after);

}  // namespace sluice::config
