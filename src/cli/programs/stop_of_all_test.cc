// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/stop_of_all.h"

#include <gtest/gtest.h>

#include "sluice/env/system.h"

namespace sluice::cli::stop_of_all_test {
namespace {

env::MonotonicTime Now() { return env::SteadyClock().Now(); }

bool Yes() { return true; }
bool No() { return false; }

TEST(StopOfAll, SignalToThisProcessAloneReachesNoProgram) {
  EXPECT_FALSE(StopOfAll(No, No).HasReached(Now()));
  EXPECT_FALSE(StopOfAll(Yes, No).HasReached(Now()));
}

TEST(StopOfAll, ReachesAProgramThatExitsBeforeTheWatchdogHasItsSignal) {
  const env::MonotonicTime began = Now();
  StopOfAll stop(Yes, [&] { return Now() >= env::After(began, StopOfAll::kSendingTime); });
  EXPECT_TRUE(stop.HasReached(began));
}

TEST(StopOfAll, ReachesAProgramThatExitsBeforeThisProcessHasItsSignal) {
  EXPECT_TRUE(StopOfAll(No, Yes).HasReached(Now()));
}

TEST(StopOfAll, DoesNotReachAProgramThatStartsAfterwards) {
  StopOfAll stop(Yes, Yes);
  const env::MonotonicTime earlier = Now();
  EXPECT_TRUE(stop.HasReached(earlier));
  EXPECT_FALSE(stop.HasReached(Now()));
  EXPECT_TRUE(stop.HasReached(earlier));
}

}  // namespace
}  // namespace sluice::cli::stop_of_all_test
