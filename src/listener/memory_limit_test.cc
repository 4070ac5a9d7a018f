// SPDX-License-Identifier: Apache-2.0
#include "listener/memory_limit.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

// The system's files, written into a folder of the test's own.

namespace sluice::listener {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

class MemoryLimitTest : public ::testing::Test {
 protected:
  MemoryLimitTest() {
    std::string pattern = ::testing::TempDir() + "memory-limit-XXXXXX";
    root_ = ::mkdtemp(pattern.data());
  }
  ~MemoryLimitTest() override { std::filesystem::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << "\n";
  }

  std::string root_;
};

TEST_F(MemoryLimitTest, WithoutControlGroupsItIsTheMachinesMemory) {
  EXPECT_GT(MemoryLimitBytes(root_), 64 * kMiB);
}

TEST_F(MemoryLimitTest, TheSmallestLimitOfAllGroupsAroundTheProcessCounts) {
  Write("/proc/self/cgroup", "0::/service/sluice");
  Write("/sys/fs/cgroup/service/sluice/memory.max", "max");
  EXPECT_GT(MemoryLimitBytes(root_), 64 * kMiB);
  Write("/sys/fs/cgroup/service/memory.max", std::to_string(40 * kMiB));
  EXPECT_EQ(MemoryLimitBytes(root_), 40 * kMiB);
  Write("/sys/fs/cgroup/service/sluice/memory.max", std::to_string(30 * kMiB));
  EXPECT_EQ(MemoryLimitBytes(root_), 30 * kMiB);
}

TEST_F(MemoryLimitTest, VersionOneNamesItsControllers) {
  Write("/proc/self/cgroup", "5:cpu,cpuacct:/other\n4:hugetlb,memory:/docker/4711\n1:name=x:/");
  Write("/sys/fs/cgroup/memory/other/memory.limit_in_bytes", std::to_string(10 * kMiB));
  // The container sees its own group as the root.
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", std::to_string(50 * kMiB));
  EXPECT_EQ(MemoryLimitBytes(root_), 50 * kMiB);
}

TEST_F(MemoryLimitTest, VersionOneShowsTheLimitOfAHiddenParentInItsStatistics) {
  Write("/proc/self/cgroup", "9:memory:/ecs/task/container");
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  Write("/sys/fs/cgroup/memory/memory.stat", "cache 1\nrss 2");
  EXPECT_GT(MemoryLimitBytes(root_), 64 * kMiB);
  Write("/sys/fs/cgroup/memory/memory.stat", "rss 2\nhierarchical_memory_limit 1048576\nswap 3");
  EXPECT_EQ(MemoryLimitBytes(root_), kMiB);
}

}  // namespace
}  // namespace sluice::listener
