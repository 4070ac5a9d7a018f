// SPDX-License-Identifier: Apache-2.0
#include "sluice/env/circuit_breaker.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace sluice::env::circuit_breaker_test {
namespace {

using Admission = CircuitBreaker::Admission;

class CircuitBreakerTest : public ::testing::Test {
 protected:
  void FailNewItems(int count) {
    for (int i = 0; i < count; ++i) breaker_.OnFailure(std::to_string(items_++), "down", now_);
  }
  /// Polls as a caller would, and returns how long that took.
  Duration WaitToStart(std::string_view id) {
    const MonotonicTime begin = now_;
    while (!breaker_.MayStart(id, now_) && now_ < After(begin, absl::Hours(1))) {
      EXPECT_TRUE(breaker_.IsHoldingWork(now_));
      now_ = After(now_, CircuitBreaker::kPollInterval);
    }
    return absl::FromChrono(now_ - begin);
  }

  CircuitBreaker breaker_{{.pause_max = absl::Minutes(10)}};
  MonotonicTime now_;
  int items_ = 0;
};

TEST_F(CircuitBreakerTest, ItemsThatAlwaysFailCauseNoPause) {
  for (int round = 0; round < 3; ++round) {
    FailNewItems(CircuitBreaker::kFailuresToPause - 1);
    EXPECT_FALSE(breaker_.IsPaused(now_));
    breaker_.OnSuccess();
  }
  for (int i = 0; i < items_; ++i) breaker_.OnFailure(std::to_string(i), "again", now_);
  EXPECT_FALSE(breaker_.IsPaused(now_));
}

TEST_F(CircuitBreakerTest, AnItemsTimeInPausesAddsUpFromItsFirstFailure) {
  FailNewItems(CircuitBreaker::kFailuresToPause);
  now_ = After(now_, absl::Minutes(3));
  breaker_.OnFailure("late", "down", now_);
  now_ = After(now_, absl::Minutes(2));
  breaker_.OnFailure("0", "down", now_);
  breaker_.OnSuccess();
  now_ = After(now_, absl::Hours(1));
  FailNewItems(CircuitBreaker::kFailuresToPause);
  now_ = After(now_, absl::Minutes(1));
  breaker_.OnFailure("new", "down", now_);
  EXPECT_EQ(breaker_.TimeInPauses("0", now_), absl::Minutes(6));
  EXPECT_EQ(breaker_.TimeInPauses("late", now_), absl::Minutes(3));
  EXPECT_EQ(breaker_.TimeInPauses("new", now_), absl::Minutes(1));
  EXPECT_EQ(breaker_.TimeInPauses("unknown", now_), absl::Minutes(1));
}

TEST_F(CircuitBreakerTest, AnOutageAdmitsOneProbeAtATimeUntilOneSucceeds) {
  FailNewItems(CircuitBreaker::kFailuresToPause);
  for (int probe = 0; probe < 20; ++probe) {
    const Duration wait = WaitToStart("0");
    EXPECT_GT(wait, absl::ZeroDuration());
    EXPECT_LE(wait, absl::Seconds(10));
  }
  EXPECT_LT(WaitToStart("new"), WaitToStart("0"));
  EXPECT_GT(breaker_.OnFailure("0", "down", now_), absl::Minutes(2));
  breaker_.OnSuccess();
  EXPECT_EQ(WaitToStart("0") + WaitToStart("1"), absl::ZeroDuration());
}

TEST_F(CircuitBreakerTest, UntriedItemsStartAtALimitedRateAndKeepProbesWaiting) {
  FailNewItems(CircuitBreaker::kFailuresToPause);
  int started = 0;
  for (int step = 0; step < 20'000; ++step) {
    EXPECT_FALSE(breaker_.MayStart("0", now_));
    if (breaker_.MayStart("new", now_)) ++started;
    now_ = After(now_, absl::Milliseconds(1));
  }
  EXPECT_EQ(started, 20 * 25);
}

TEST_F(CircuitBreakerTest, OnlyAFirstAttemptThatIsNotTheLastCountsAsUntried) {
  FailNewItems(CircuitBreaker::kFailuresToPause);
  const auto classify = [this](std::int64_t number, std::int64_t number_max) {
    return breaker_.Classify({.id = "0", .number = number, .number_max = number_max}, now_);
  };
  EXPECT_EQ(classify(1, 0), Admission::kUntried);
  EXPECT_EQ(classify(1, 2), Admission::kUntried);
  EXPECT_EQ(classify(0, 0), Admission::kProbe);
  EXPECT_EQ(classify(1, 1), Admission::kProbe);
  EXPECT_EQ(classify(4, 4), Admission::kProbe);
  EXPECT_EQ(classify(4, 5), Admission::kProbe);
  EXPECT_EQ(classify(5, 5), Admission::kReserved);
  now_ = After(now_, CircuitBreaker::kLastAttemptReserve);
  EXPECT_EQ(classify(5, 5), Admission::kProbe);
}

TEST_F(CircuitBreakerTest, AfterAResumptionOldFailuresAreStillRetriesAndCanCauseANewPause) {
  FailNewItems(CircuitBreaker::kFailuresToPause);
  breaker_.OnSuccess();
  for (int i = 0; i < items_; ++i) {
    EXPECT_EQ(breaker_.Classify({.id = std::to_string(i)}, now_), Admission::kProbe);
    breaker_.OnFailure(std::to_string(i), "again", now_);
  }
  EXPECT_TRUE(breaker_.IsPaused(now_));
}

TEST_F(CircuitBreakerTest, AfterTheLongestPauseThereIsNoneUntilASuccess) {
  EXPECT_TRUE(breaker_.Pause("no such file", now_));
  now_ = After(now_, absl::Minutes(10));
  EXPECT_FALSE(breaker_.Pause("no such file", now_));
  FailNewItems(CircuitBreaker::kFailuresToPause);
  EXPECT_EQ(WaitToStart("0"), absl::ZeroDuration());
  breaker_.OnSuccess();
  EXPECT_TRUE(breaker_.Pause("no such file", now_));
}

}  // namespace
}  // namespace sluice::env::circuit_breaker_test
