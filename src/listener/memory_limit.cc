// SPDX-License-Identifier: Apache-2.0
#include "listener/memory_limit.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string_view>

#include "listener/control_groups.h"

namespace sluice::listener {
namespace {

constexpr std::uint64_t kConnectionBytesMin = std::uint64_t{32} << 20;
constexpr std::uint64_t kConnectionBytesMax = std::uint64_t{1} << 30;

// The number at the start of a file, or the one after the word `label`.
std::uint64_t ReadLimit(const std::string& path, std::string_view label = "") {
  std::ifstream file(path);
  for (std::string word; word != label && file >> word;) {
  }
  std::uint64_t limit = 0;
  return file >> limit ? limit : UINT64_MAX;  // "max" is not a number
}

}  // namespace

std::uint64_t MemoryLimitBytes(const std::string& root) {
  const auto pages = static_cast<std::uint64_t>(std::max(0L, ::sysconf(_SC_PHYS_PAGES)));
  std::uint64_t limit = pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  for (const std::string& group : ControlGroupFolders("memory", root)) {
    // The last two files are those of version 1, where only memory.stat shows the limit of a hidden
    // parent, such as the task of a container on ECS.
    limit = std::min({limit, ReadLimit(group + "/memory.max"),
                      ReadLimit(group + "/memory.limit_in_bytes"),
                      ReadLimit(group + "/memory.stat", "hierarchical_memory_limit")});
  }
  return limit;
}

std::uint64_t ConnectionMemoryBytes(std::uint64_t limit_bytes) {
  return std::clamp(limit_bytes / 4, kConnectionBytesMin, kConnectionBytesMax);
}

}  // namespace sluice::listener
