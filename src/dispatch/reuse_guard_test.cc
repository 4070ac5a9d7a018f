// SPDX-License-Identifier: Apache-2.0
#include "dispatch/reuse_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

namespace sluice::dispatch::reuse_guard_test {
namespace {

class ReuseGuardTest : public testing::Test {
 protected:
  /// Breaks a connection that was opened after all earlier failures, and waits out the pause.
  int PauseAfterFailure() {
    const env::MonotonicTime opened_at = now_ += std::chrono::seconds(1);
    guard_.BrokeOnFirstReuse(opened_at, now_ += std::chrono::seconds(1));
    int seconds = 0;
    for (; !guard_.IsAllowed(now_); now_ += std::chrono::seconds(1)) ++seconds;
    return seconds;
  }

  ReuseGuard guard_;
  env::MonotonicTime now_{std::chrono::hours(1)};
};

TEST_F(ReuseGuardTest, ThePauseGrowsWhileReuseKeepsFailing) {
  for (const int seconds : {0, 30, 60, 120, 240, 480, 960, 1920, 1920})
    EXPECT_EQ(PauseAfterFailure(), seconds);
  now_ += std::chrono::minutes(5);
  EXPECT_EQ(PauseAfterFailure(), 0);
}

TEST_F(ReuseGuardTest, ARestartThatBreaksManyConnectionsDoesNotStopReuse) {
  for (int i = 1; i <= 100; ++i)
    guard_.BrokeOnFirstReuse(now_, now_ + std::chrono::milliseconds(i));
  EXPECT_TRUE(guard_.IsAllowed(now_ + std::chrono::seconds(1)));
}

TEST_F(ReuseGuardTest, AReceiverThatAlsoBreaksNewConnectionsKeepsReuse) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(PauseAfterFailure(), 0);
    guard_.BrokeWhenNew();
  }
}

}  // namespace
}  // namespace sluice::dispatch::reuse_guard_test
