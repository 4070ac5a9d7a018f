// SPDX-License-Identifier: Apache-2.0
#pragma once

// Queues and tasks that use flow control, for tests and the simulator.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/sluice_headers.h"
#include "core/tasks/types.h"

namespace sluice::core::testing {

/// `patch` with `settings` as its only header override, or without overrides if they are empty.
inline QueuePatch WithFlowControl(std::string_view settings, QueuePatch patch = {},
                                  std::string_view header = kFlowControlHeader) {
  auto targets = std::make_shared<TargetPatch>();
  targets->headers.emplace();
  if (!settings.empty()) targets->headers->push_back({std::string(header), std::string(settings)});
  patch.targets = targets;
  return patch;
}

inline NewTask TaskWithKey(std::string_view key, std::string_view limits = {}) {
  NewTask task;
  task.request.url = "http://receiver/";
  task.request.headers.push_back({std::string(kKeyHeader), std::string(key)});
  if (!limits.empty())
    task.request.headers.push_back({std::string(kKeyLimitsHeader), std::string(limits)});
  return task;
}

}  // namespace sluice::core::testing
