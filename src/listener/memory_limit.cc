// SPDX-License-Identifier: Apache-2.0
#include "listener/memory_limit.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string_view>

namespace sluice::listener {
namespace {

constexpr std::uint64_t kConnectionBytesMin = std::uint64_t{32} << 20;
constexpr std::uint64_t kConnectionBytesMax = std::uint64_t{1} << 30;

// The smallest number in the files `name` of a control group and the groups around it. With a
// `label`, it is the number after that word. A container may see its own group as the root and
// still be told the path from outside; then only the file at the root exists.
std::uint64_t SmallestLimit(const std::string& mount, std::string path, std::string_view name,
                            std::string_view label = "") {
  std::uint64_t smallest = UINT64_MAX;
  while (true) {
    std::ifstream file(mount + path + "/" + std::string(name));
    for (std::string word; word != label && file >> word;) {
    }
    std::uint64_t limit = 0;
    if (file >> limit) smallest = std::min(smallest, limit);  // "max" is not a number
    const std::size_t parent = path.rfind('/');
    if (parent == std::string::npos) return smallest;
    path.resize(parent);
  }
}

}  // namespace

std::uint64_t MemoryLimitBytes(const std::string& root) {
  const auto pages = static_cast<std::uint64_t>(std::max(0L, ::sysconf(_SC_PHYS_PAGES)));
  std::uint64_t limit = pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  std::ifstream groups(root + "/proc/self/cgroup");
  // Each line is number:controllers:path; version 2 has one line, without controllers.
  for (std::string line; std::getline(groups, line);) {
    const std::size_t controllers = line.find(':') + 1;
    const std::size_t path = line.find(':', controllers) + 1;
    if (controllers == 0 || path == 0) continue;
    const std::string list = "," + line.substr(controllers, path - controllers - 1) + ",";
    if (list == ",,") {
      limit =
          std::min(limit, SmallestLimit(root + "/sys/fs/cgroup", line.substr(path), "memory.max"));
    } else if (list.find(",memory,") != std::string::npos) {
      // Only memory.stat shows the limit of a hidden parent, such as the task of a container on
      // ECS.
      const std::string mount = root + "/sys/fs/cgroup/memory";
      limit = std::min(
          {limit, SmallestLimit(mount, line.substr(path), "memory.limit_in_bytes"),
           SmallestLimit(mount, line.substr(path), "memory.stat", "hierarchical_memory_limit")});
    }
  }
  return limit;
}

std::uint64_t ConnectionMemoryBytes(std::uint64_t limit_bytes) {
  return std::clamp(limit_bytes / 4, kConnectionBytesMin, kConnectionBytesMax);
}

}  // namespace sluice::listener
