// SPDX-License-Identifier: Apache-2.0
#include "engine/threads/watchdog.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>

namespace sluice::engine::watchdog_test {
namespace {

using Counts = std::array<std::uint64_t, 3>;

void TickTimes(int count, const Watchdog::Activity& activity, Watchdog& watchdog) {
  for (int i = 0; i < count; ++i) watchdog.Tick(activity);
}

TEST(Watchdog, NeitherIdlenessNorSteadyWorkIsAStall) {
  Watchdog watchdog(nullptr);
  TickTimes(100, {}, watchdog);
  for (std::uint64_t run = 1; run < 100; ++run)
    TickTimes(Watchdog::kStallTicks - 1, {.commit = run, .round = run}, watchdog);
  EXPECT_EQ(watchdog.stats().counts, Counts());
}

TEST(Watchdog, AHangingCommitIsOneStallEvenIfTheLaneMoves) {
  Watchdog watchdog(nullptr);
  for (std::uint64_t round = 1; round <= 30; ++round) watchdog.Tick({.commit = 7, .round = round});
  EXPECT_EQ(watchdog.stats().current.value().duration, absl::Seconds(30));
  watchdog.Tick({.commit = 8});
  EXPECT_FALSE(watchdog.stats().current);
  EXPECT_EQ(watchdog.stats().counts, (Counts{1, 0, 0}));
}

TEST(Watchdog, TheCauseIsWhatTheCommitHasMostlyWaitedFor) {
  Watchdog watchdog(nullptr);
  TickTimes(3, {.commit = 1, .is_awaiting_journal = true}, watchdog);
  watchdog.Tick({.commit = 1});
  EXPECT_EQ(watchdog.stats().current.value().cause, StallCause::kJournal);
  watchdog.Tick({.commit = 2, .is_awaiting_journal = true});
  TickTimes(3, {.commit = 2}, watchdog);
  EXPECT_EQ(watchdog.stats().current.value().cause, StallCause::kDisk);
}

TEST(Watchdog, ALongRoundIsAStallOfTheCpu) {
  Watchdog watchdog(nullptr);
  TickTimes(Watchdog::kStallTicks, {.round = 1}, watchdog);
  EXPECT_EQ(watchdog.stats().counts, (Counts{0, 0, 1}));
}

}  // namespace
}  // namespace sluice::engine::watchdog_test
