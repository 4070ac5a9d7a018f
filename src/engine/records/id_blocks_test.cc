// SPDX-License-Identifier: Apache-2.0
#include "engine/records/id_blocks.h"

#include "gtest/gtest.h"

namespace sluice::engine::id_blocks_test {
namespace {

constexpr Time kToday = absl::FromUnixSeconds(1'800'000'000);

TEST(FirstIdOfProcess, ARestoreBeginsAboveWhatTheOriginalCanHaveIssued) {
  const std::uint64_t original = FirstIdOfProcess({.clock = kToday, .random = 1});
  EXPECT_EQ(FirstIdOfProcess(
                {.stored_next_id = original + 10, .clock = kToday + absl::Seconds(1), .random = 2}),
            original + 1'000'000'000);
}

TEST(FirstIdOfProcess, TwoRestoresDifferAlthoughTheirClockIsWrongOrVirtual) {
  const std::uint64_t stored = FirstIdOfProcess({.clock = kToday});
  for (const IdSources& clock :
       {IdSources{.clock = absl::UnixEpoch()}, IdSources{.clock = kToday - absl::Hours(1)},
        IdSources{.clock = absl::InfiniteFuture()},
        IdSources{.clock = kToday + absl::Hours(1), .is_clock_virtual = true}}) {
    IdSources sources = clock;
    sources.stored_next_id = stored;
    const std::uint64_t first = FirstIdOfProcess(sources);
    sources.random = ~std::uint64_t{0};
    const std::uint64_t second = FirstIdOfProcess(sources);
    EXPECT_GE(first, stored);
    EXPECT_GT(second, first + 1'000'000'000'000);
    EXPECT_LT(second, 8'000'000'000'000'000'000u);
  }
}

TEST(FirstIdOfProcess, ShardsThatStartTogetherAreFarApart) {
  const std::uint64_t a = FirstIdOfProcess({.data_key = 1, .clock = kToday});
  const std::uint64_t b = FirstIdOfProcess({.data_key = 2, .clock = kToday});
  EXPECT_GT(a > b ? a - b : b - a, 1'000'000'000'000'000u);
}

}  // namespace
}  // namespace sluice::engine::id_blocks_test
