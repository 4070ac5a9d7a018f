// SPDX-License-Identifier: Apache-2.0
#include "dispatch/idle_limit.h"

#include <gtest/gtest.h>

#include <chrono>

namespace sluice::dispatch::idle_limit_test {
namespace {

using absl::Seconds;
constexpr Duration kAssumed = absl::Milliseconds(1500);
constexpr env::MonotonicTime kNow{std::chrono::hours(1)};

TEST(IdleLimit, StaysBelowWhatAConnectionHasSurvivedAndBelowFiftySeconds) {
  IdleLimit limit;
  limit.StayedOpen(Seconds(3));
  EXPECT_EQ(limit.Get(kAssumed, kNow), kAssumed);
  limit.StayedOpen(Seconds(5));
  EXPECT_EQ(limit.Get(kAssumed, kNow), Seconds(3.5));
  limit.StayedOpen(Seconds(600));
  EXPECT_EQ(limit.Get(kAssumed, kNow), Seconds(45));
}

TEST(IdleLimit, FollowsTheHeaderInBothDirections) {
  IdleLimit limit;
  for (const char* const ignored : {"max=5", "timeout=", "timeout=-1", "timeout=99999999999"})
    limit.Announced(ignored);
  EXPECT_EQ(limit.Get(kAssumed, kNow), kAssumed);
  limit.Announced(" max=100, timeout=20\r\n");
  EXPECT_EQ(limit.Get(kAssumed, kNow), Seconds(15));
  limit.Announced("timeout=1");
  EXPECT_EQ(limit.Get(kAssumed, kNow), Seconds(0.75));
}

TEST(IdleLimit, TheEarliestCloseOrFailureOutweighsLaterEvidenceForAWhile) {
  IdleLimit limit;
  limit.Closed(Seconds(8), kNow);
  limit.Closed(Seconds(40), kNow);
  limit.Announced("timeout=60");
  EXPECT_EQ(limit.Get(kAssumed, kNow), Seconds(6));
  const env::MonotonicTime later = kNow + std::chrono::minutes(10);
  EXPECT_EQ(limit.Get(kAssumed, later), Seconds(45));
  limit.Closed(Seconds(0), later);  // forgotten long before the failure
  limit.Failed(Seconds(30), later);
  limit.StayedOpen(Seconds(60));
  EXPECT_EQ(limit.Get(kAssumed, later + std::chrono::hours(23)), Seconds(15));
  limit.Failed(Seconds(2), later);
  EXPECT_FALSE(limit.MayExceed(kAssumed, later));
}

}  // namespace
}  // namespace sluice::dispatch::idle_limit_test
