// SPDX-License-Identifier: Apache-2.0
#include "server/memory_plan.h"

#include <algorithm>

#include "listener/memory_limit.h"

namespace sluice::server {

MemoryPlan MemoryPlan::For(std::uint64_t limit_bytes) {
  // Each size grows evenly from its MiB at the smallest limit to its MiB with ample memory.
  const double position =
      static_cast<double>(std::clamp(limit_bytes, kMemoryLimitMin, kAmpleMemory) -
                          kMemoryLimitMin) /
      static_cast<double>(kAmpleMemory - kMemoryLimitMin);
  const auto between = [position](double smallest, double ample) {
    return static_cast<std::size_t>((smallest + position * (ample - smallest)) * (1 << 20));
  };
  const std::size_t connection_bytes = listener::ConnectionMemoryBytes(limit_bytes);
  return {.limit_bytes = limit_bytes,
          .connection_bytes = connection_bytes,
          .unwritten_bytes = connection_bytes / 2,
          .pull_bytes = between(1, 3),
          .in_flight_bytes = between(16, 256),
          .inbox_bytes = between(16, 256),
          .frame_bytes = between(2, 8),
          .overlay_bytes = between(16, 256),
          .task_cache_bytes = between(4, 16),
          .message_cache_bytes = between(12, 64),
          .flow_cache_bytes = between(16, 32),
          .block_cache_bytes = between(8, 32),
          .write_buffer_bytes = between(8, 16)};
}

const MemoryPlan& MemoryPlan::OfProcess() {
  static const MemoryPlan kPlan = For(listener::MemoryLimitBytes());
  return kPlan;
}

}  // namespace sluice::server
