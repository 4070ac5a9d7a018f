// SPDX-License-Identifier: Apache-2.0
#pragma once

// The headers through which clients use Sluice's extensions of Cloud Tasks
// (docs/reference/flow-control.md).

#include <cstddef>
#include <string_view>

namespace sluice {

// Headers of a task.
inline constexpr std::string_view kKeyHeader = "Sluice-Key";
inline constexpr std::string_view kKeyLimitsHeader = "Sluice-Key-Limits";
// Header overrides of a queue.
inline constexpr std::string_view kFlowControlHeader = "Sluice-Flow-Control";
inline constexpr std::string_view kQueueOptionsHeader = "Sluice-Queue";

inline constexpr std::size_t kFlowKeyBytesMax = 256;

}  // namespace sluice
