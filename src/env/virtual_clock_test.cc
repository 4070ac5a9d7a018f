// SPDX-License-Identifier: Apache-2.0
// Virtual time changes only by calls and wakes registered callbacks until their registration ends.
// The system clock returns whole microseconds.
#include "env/virtual_clock.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "sluice/env/system.h"

namespace sluice::env {
namespace {

const Time kStart = FromMicros(1'700'000'000'000'000);

TEST(VirtualClock, StandsStillUntilAdvanced) {
  VirtualClock clock(kStart);
  EXPECT_EQ(clock.Now(), kStart);
  clock.Advance(absl::Seconds(5));
  EXPECT_EQ(clock.Now(), kStart + absl::Seconds(5));
  clock.Set(kStart - absl::Seconds(1));
  EXPECT_EQ(clock.Now(), kStart - absl::Seconds(1));
}

TEST(VirtualClock, TimePassesWhenItIsAdvancedAndNotWhenItIsSet) {
  VirtualClock clock(kStart);
  const Duration before = clock.Read().passed;
  clock.Advance(absl::Seconds(5));
  clock.Set(kStart + absl::Hours(9));
  clock.Advance(absl::Seconds(2));
  EXPECT_EQ(clock.Read().passed - before, absl::Seconds(7));
  EXPECT_EQ(clock.Read().wall, kStart + absl::Hours(9) + absl::Seconds(2));
}

TEST(VirtualClock, SleepingThreadsAreWokenByAdvance) {
  VirtualClock clock(kStart);
  EXPECT_EQ(clock.RealTimeUntil(kStart), absl::Hours(1));
  int woken = 0;
  Time seen;
  VirtualClock::Registration registration = clock.OnAdvance([&] {
    ++woken;
    seen = clock.Now();
  });
  clock.Advance(absl::Microseconds(1));
  EXPECT_EQ(woken, 1);
  EXPECT_EQ(seen, kStart + absl::Microseconds(1));
  registration.Reset();
  clock.Advance(absl::Seconds(1));
  EXPECT_EQ(woken, 1);
}

TEST(VirtualClock, ConcurrentAdvancesAddUpAndEachWakes) {
  constexpr int kMoves = 1000;
  VirtualClock clock(kStart);
  std::atomic<int> woken = 0;
  const VirtualClock::Registration registration = clock.OnAdvance([&] { ++woken; });
  const auto move = [&] {
    for (int i = 0; i < kMoves; ++i) clock.Advance(absl::Microseconds(1));
  };
  std::thread other(move);
  move();
  other.join();
  EXPECT_EQ(clock.Now(), kStart + absl::Microseconds(2 * kMoves));
  EXPECT_EQ(woken, 2 * kMoves);
}

TEST(SystemClock, ReturnsWholeMicrosecondsAndNoNegativeDuration) {
  const SystemClock clock;
  const Time now = clock.Now();
  EXPECT_EQ(now, FloorToMicros(now));
  EXPECT_EQ(clock.RealTimeUntil(now - absl::Seconds(1)), absl::ZeroDuration());
  EXPECT_GT(clock.RealTimeUntil(now + absl::Hours(1)), absl::Minutes(59));
}

TEST(SystemClock, ReadingHasTheTimePassed) {
  const SystemClock clock;
  const ClockReading first = clock.Read();
  const ClockReading second = clock.Read();
  EXPECT_GT(first.passed, absl::ZeroDuration());
  EXPECT_GE(second.passed, first.passed);
  EXPECT_LT(absl::AbsDuration(clock.Now() - first.wall), absl::Minutes(1));
}

}  // namespace
}  // namespace sluice::env
