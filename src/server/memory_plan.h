// SPDX-License-Identifier: Apache-2.0
#pragma once

// Derives the sizes of the server's caches, buffers and budgets from its memory limit. None of them
// limits what the server stores or accepts: work that does not fit waits, is read from disk again,
// or gets a refusal that clients retry. `bench/run --only small-pod` checks that they fit together.
//
// Plain values; any thread.

#include <cstddef>
#include <cstdint>

namespace sluice::server {

/// The smallest limit that the server is known to stay within.
inline constexpr std::uint64_t kMemoryLimitMin = std::uint64_t{256} << 20;
/// From this limit on, only the budget for connections grows further.
inline constexpr std::uint64_t kAmpleMemory = std::uint64_t{2} << 30;

struct MemoryPlan {
  [[nodiscard]] static MemoryPlan For(std::uint64_t limit_bytes);
  /// The plan for the limit that this process had when it first asked.
  [[nodiscard]] static const MemoryPlan& OfProcess();

  std::uint64_t limit_bytes = 0;
  std::size_t connection_bytes = 0;
  std::size_t unwritten_bytes = 0;  // the part of that for the messages of streams
  std::size_t pull_bytes = 0;       // of one response
  std::size_t in_flight_bytes = 0;  // tasks and pushes each have this budget
  std::size_t inbox_bytes = 0;
  std::size_t frame_bytes = 0;
  std::size_t overlay_bytes = 0;
  std::size_t task_cache_bytes = 0;
  std::size_t message_cache_bytes = 0;
  std::size_t flow_cache_bytes = 0;
  std::size_t block_cache_bytes = 0;
  std::size_t write_buffer_bytes = 0;
};

}  // namespace sluice::server
