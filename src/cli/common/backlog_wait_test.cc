// SPDX-License-Identifier: Apache-2.0
#include "cli/common/backlog_wait.h"

#include <gtest/gtest.h>

#include <chrono>
#include <stop_token>

namespace sluice::cli::backlog_wait_test {
namespace {

env::MonotonicTime At(int seconds) { return env::MonotonicTime() + std::chrono::seconds(seconds); }

/// It never calls a server, because its subscription is at Google.
BacklogWait WaitOfAMinute() { return {{}, "projects/p/subscriptions/s", absl::Minutes(1)}; }

Backlog RetryIn(int seconds) { return {.messages = 1, .due_in = absl::Seconds(seconds)}; }

TEST(BacklogWait, WaitsOnlyForABacklogThatNoOtherConsumerIsWorkingOn) {
  BacklogWait wait = WaitOfAMinute();
  EXPECT_FALSE(wait.ShouldWaitFor({.messages = 0}, At(0)));
  EXPECT_FALSE(wait.ShouldWaitFor({.messages = 5, .has_other_consumers = true}, At(0)));
  EXPECT_TRUE(wait.ShouldWaitFor({.messages = 5}, At(100)));
  EXPECT_FALSE(wait.ShouldWaitFor({.messages = 0}, At(101)));
}

TEST(BacklogWait, EndsAfterOneLeaseEvenIfTheBacklogChanges) {
  BacklogWait wait = WaitOfAMinute();
  EXPECT_TRUE(wait.ShouldWaitFor({.messages = 5, .has_leased = true}, At(10)));
  EXPECT_TRUE(wait.ShouldWaitFor({.messages = 4, .has_leased = true}, At(69)));
  EXPECT_FALSE(wait.ShouldWaitFor({.messages = 3, .has_leased = true}, At(70)));
}

TEST(BacklogWait, WaitsForARetryOnlyIfItIsDueBeforeTheWaitEnds) {
  BacklogWait wait = WaitOfAMinute();
  EXPECT_FALSE(wait.ShouldWaitFor(RetryIn(61), At(0)));
  EXPECT_TRUE(wait.ShouldWaitFor(RetryIn(60), At(0)));
  EXPECT_TRUE(wait.ShouldWaitFor(RetryIn(10), At(50)));
  EXPECT_FALSE(wait.ShouldWaitFor(RetryIn(11), At(50)));
}

TEST(BacklogWait, WaitsForALeaseBesideADistantRetry) {
  const Backlog backlog{.messages = 2, .has_leased = true, .due_in = absl::Minutes(10)};
  EXPECT_TRUE(WaitOfAMinute().ShouldWaitFor(backlog, At(0)));
}

TEST(BacklogWait, SubscriptionAtGoogleCountsAsEmptyUnlessTheRunIsStopping) {
  BacklogWait wait = WaitOfAMinute();
  std::stop_source stop;
  EXPECT_FALSE(wait.ShouldWait(stop.get_token()));
  EXPECT_EQ(wait.LeftText(), "");
  stop.request_stop();
  EXPECT_TRUE(wait.ShouldWait(stop.get_token()));
}

TEST(BacklogWait, IdleConsumersDoNotLeaveOneAtATimeLeasesToEachOther) {
  responses::Subscription subscription;
  subscription.backlog = subscription.leased = subscription.receiver_count = 2;
  subscription.receivers.emplace(2);
  const auto waits = [&] { return WaitOfAMinute().ShouldWaitFor(BacklogOf(subscription), At(0)); };
  EXPECT_FALSE(waits());
  subscription.ordering = "ONE_AT_A_TIME";
  EXPECT_TRUE(waits());
  subscription.receivers->back().outstanding_messages = 1;
  EXPECT_FALSE(waits());
}

TEST(BacklogWaitAfterRestart, OutlastsTheRestoredLeaseOfAKey) {
  responses::Subscription subscription{};
  subscription.backlog = 2;
  subscription.leased = 1;
  subscription.ordering = "ONE_AT_A_TIME";
  BacklogWait wait({}, "projects/p/subscriptions/s", absl::Seconds(10));
  for (const int seconds : {0, 29, 31}) {
    EXPECT_EQ(wait.ShouldWaitFor(BacklogOf(subscription), At(seconds)), seconds < 30);
  }
}

}  // namespace
}  // namespace sluice::cli::backlog_wait_test
