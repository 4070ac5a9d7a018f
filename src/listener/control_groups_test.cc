// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <utility>

#include "listener/cpu_limit.h"
#include "listener/memory_limit.h"

// The limits of memory and CPU, from system files that are written into the test's own folder.

namespace sluice::listener {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

class ControlGroupsTest : public ::testing::Test {
 protected:
  ControlGroupsTest() {
    std::string pattern = ::testing::TempDir() + "control-groups-XXXXXX";
    root_ = ::mkdtemp(pattern.data());
  }
  ~ControlGroupsTest() override { std::filesystem::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << "\n";
  }

  std::string root_;
};
using MemoryLimitTest = ControlGroupsTest;
using CpuLimitTest = ControlGroupsTest;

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

TEST_F(CpuLimitTest, WithoutAQuotaAllCoresOfTheMachineCount) {
  EXPECT_EQ(UsableCores(root_, 16), 16U);
  EXPECT_EQ(UsableCores(root_, 0), 1U);
  Write("/proc/self/cgroup", "3:cpu,cpuacct:/\n0::/");
  Write("/sys/fs/cgroup/cpu.max", "max 100000");
  Write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1");
  Write("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
  EXPECT_EQ(UsableCores(root_, 16), 16U);
}

TEST_F(CpuLimitTest, AQuotaIsRoundedUpButAddsNoCores) {
  Write("/proc/self/cgroup", "0::/");
  for (const auto& [quota, cores] : {std::pair{"5000 100000", 1U},
                                     {"200000 100000", 2U},
                                     {"200001 100000", 3U},
                                     {"200000 50000", 4U},
                                     {"6400000 100000", 16U}}) {
    Write("/sys/fs/cgroup/cpu.max", quota);
    EXPECT_EQ(UsableCores(root_, 16), cores) << quota;
  }
}

TEST_F(CpuLimitTest, TheSmallestQuotaOfAllGroupsAroundTheProcessCounts) {
  Write("/proc/self/cgroup", "0::/pod/container");
  Write("/sys/fs/cgroup/pod/container/cpu.max", "max 100000");
  Write("/sys/fs/cgroup/pod/cpu.max", "400000 100000");
  EXPECT_EQ(UsableCores(root_, 16), 4U);
  Write("/sys/fs/cgroup/pod/container/cpu.max", "150000 100000");
  EXPECT_EQ(UsableCores(root_, 16), 2U);
}

TEST_F(CpuLimitTest, VersionOneHasTheQuotaInTheGroupOfTheCpuController) {
  Write("/proc/self/cgroup", "6:cpuset:/other\n5:cpu,cpuacct:/docker/4711");
  Write("/sys/fs/cgroup/cpu/other/cpu.cfs_quota_us", "100000");
  Write("/sys/fs/cgroup/cpu/other/cpu.cfs_period_us", "100000");
  // The container sees its own group as the root.
  Write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "250000");
  Write("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
  EXPECT_EQ(UsableCores(root_, 16), 3U);
}

}  // namespace
}  // namespace sluice::listener
