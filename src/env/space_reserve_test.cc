// SPDX-License-Identifier: Apache-2.0
#include "env/space_reserve.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <vector>

#include "env/sleep.h"

namespace sluice::env::space_reserve_test {
namespace {

constexpr std::uint64_t kReserveBytes = 25'600;

/// A disk on which only the reserve has space.
class FullDisk final : public SpaceReserve {
 public:
  FullDisk() : SpaceReserve(kReserveBytes) { Refill(); }

  Status Write(std::uint64_t size) {
    return Spend(size, [&] {
      if (size > free) return ResourceExhausted("full");
      free -= size;
      return Status();
    });
  }

  std::atomic<std::uint64_t> free = kReserveBytes;

 private:
  std::uint64_t Resize(std::uint64_t wanted) override {
    free += held_;
    held_ = std::min<std::uint64_t>(wanted, free);
    free -= held_;
    return held_;
  }

  std::uint64_t held_ = 0;
};

TEST(SpaceReserve, GivesAWriteItsSpaceAndLeavesNoneForOtherPrograms) {
  FullDisk disk;
  ASSERT_TRUE(disk.Write(10).ok());
  EXPECT_EQ(disk.bytes(), kReserveBytes - 10);
  EXPECT_EQ(disk.free, 0u);
  EXPECT_TRUE(absl::IsResourceExhausted(disk.Write(kReserveBytes)));
  EXPECT_EQ(disk.bytes(), kReserveBytes - 10) << "a refused write costs nothing";
  EXPECT_TRUE(disk.Write(kReserveBytes - 10).ok());
  disk.free = 2 * kReserveBytes;
  disk.Refill();
  EXPECT_EQ(disk.bytes(), kReserveBytes);
}

TEST(SpaceReserve, NeverRepeatsAnotherError) {
  FullDisk disk;
  disk.AllowWaits([](bool) { ADD_FAILURE() << "nothing waits"; });
  int calls = 0;
  const auto fail = [&] { return Internal("call {}", ++calls); };
  EXPECT_EQ(disk.Await([&] { return disk.Spend(1, fail); }).message(), "call 1");
}

TEST(SpaceReserve, AWriteWaitsOnlyBetweenTheStartAndTheStop) {
  FullDisk disk;
  const auto write = [&] { return disk.Await([&] { return disk.Write(2 * kReserveBytes); }); };
  const auto begin_wait = [&] {
    std::future<Status> result = std::async(std::launch::async, write);
    EXPECT_TRUE(PollUntil(absl::Minutes(1), [&] { return disk.is_awaited(); }));
    return result;
  };
  EXPECT_TRUE(absl::IsResourceExhausted(write()));

  std::vector<bool> changes;
  disk.AllowWaits([&](bool is_awaited) { changes.push_back(is_awaited); });
  std::future<Status> result = begin_wait();
  disk.free += kReserveBytes;
  EXPECT_TRUE(result.get().ok());
  EXPECT_THAT(changes, testing::ElementsAre(true, false));

  result = begin_wait();
  disk.EndWaits();
  EXPECT_TRUE(absl::IsResourceExhausted(result.get()));
  EXPECT_FALSE(disk.is_awaited());
}

}  // namespace
}  // namespace sluice::env::space_reserve_test
