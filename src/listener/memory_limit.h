// SPDX-License-Identifier: Apache-2.0
#pragma once

// How much memory the process may use: the smallest limit of its control groups, of version 1 or 2,
// or the machine's memory.
//
// Threading: pure functions over files of the system, any thread.
// Failure: what cannot be read sets no limit.

#include <cstdint>
#include <string>

namespace sluice::listener {

/// `root`: where the system's files are; for tests.
[[nodiscard]] std::uint64_t MemoryLimitBytes(const std::string& root = "");

/// What connections may hold together by default. A quarter of the limit: the rest is for the
/// engine and the store, and for what the allocator keeps.
[[nodiscard]] std::uint64_t ConnectionMemoryBytes(std::uint64_t limit_bytes);

}  // namespace sluice::listener
