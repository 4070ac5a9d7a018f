// SPDX-License-Identifier: Apache-2.0
#pragma once

// How busy the machine's processors are, from /proc/stat. In a container these are the host's
// figures, which do not reflect a CPU quota.
//
// Threading: thread-safe.

#include <cstdint>
#include <optional>
#include <string_view>

namespace sluice::env {

/// Sums over all cores since the machine started, in clock ticks.
struct CpuTimes {
  std::uint64_t idle = 0;  // includes waiting for I/O
  std::uint64_t total = 0;
  int cores = 0;
};

/// Nothing if the system does not provide them.
[[nodiscard]] std::optional<CpuTimes> ReadCpuTimes();
[[nodiscard]] std::optional<CpuTimes> ParseCpuTimes(std::string_view proc_stat);

/// Whether less than two thirds of a core was idle between the readings, or a third of the only
/// one.
[[nodiscard]] bool IsCpuScarce(const CpuTimes& before, const CpuTimes& after);

}  // namespace sluice::env
