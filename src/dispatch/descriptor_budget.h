// SPDX-License-Identifier: Apache-2.0
#pragma once

// The share of the process's file descriptors that outbound connections may use.
//
// Threading: any thread may call these functions.

#include <sys/resource.h>

#include <algorithm>
#include <cstddef>

namespace sluice::dispatch {

[[nodiscard]] inline std::size_t DescriptorLimit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : RLIM_INFINITY;
}

/// Returns whether `fd` is one of the highest descriptors, which outbound connections must not use.
/// They are reserved for files, because the server must exit if it cannot open a log segment. The
/// kernel assigns the lowest free number, so a new descriptor falls into the reserve exactly when
/// all others are in use.
[[nodiscard]] inline bool IsReservedDescriptor(int fd) {
  constexpr std::size_t kReservedMax = 256;
  const std::size_t limit = DescriptorLimit();
  return static_cast<std::size_t>(fd) >= limit - std::min(kReservedMax, limit / 8);
}

[[nodiscard]] inline std::size_t IdleDescriptorsMax() { return DescriptorLimit() / 4; }

}  // namespace sluice::dispatch
