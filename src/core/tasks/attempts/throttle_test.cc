// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/attempts/throttle.h"

#include <gtest/gtest.h>

#include "base/split_mix.h"

// The rate of a queue whose target is overloaded.

namespace sluice::core {
namespace {

using Kind = AttemptOutcome::Kind;

const Time kFirstAttempt = absl::FromUnixSeconds(2'000'000'000);
constexpr double kRate = 100;

AttemptOutcome Response(std::int32_t status, Duration retry_after = absl::ZeroDuration()) {
  return {.http_status = status, .retry_after = retry_after};
}

TEST(Throttle, HttpTargetsThrottleBy429And503AppEngineBy503Alone) {
  for (const bool is_app_engine : {false, true}) {
    EXPECT_TRUE(IsOverloaded(Response(503), is_app_engine));
    EXPECT_EQ(IsOverloaded(Response(429), is_app_engine), !is_app_engine);
    for (const int status : {200, 302, 400, 404, 500, 502, 504}) {
      EXPECT_FALSE(IsOverloaded(Response(status), is_app_engine)) << status;
    }
    EXPECT_FALSE(IsOverloaded({.kind = Kind::kTimedOut, .http_status = 503}, is_app_engine));
    EXPECT_FALSE(IsOverloaded({.kind = Kind::kConnectionFailed}, is_app_engine));
  }
}

TEST(Throttle, RetryAfterCountsOnlyWithOverloadAndHasALimit) {
  EXPECT_EQ(RetryAfterOf(Response(429, absl::Seconds(30)), false), absl::Seconds(30));
  EXPECT_EQ(RetryAfterOf(Response(500, absl::Seconds(30)), false), absl::ZeroDuration());
  EXPECT_EQ(RetryAfterOf(Response(503, absl::Hours(50)), false), kRetryAfterMax);
  EXPECT_EQ(RetryAfterOf(Response(503, -absl::Hours(1)), false), absl::ZeroDuration());
}

TEST(Throttle, OverloadHalvesAtMostOnceASecondAndStopsAtTheFloor) {
  Throttle throttle;
  EXPECT_FALSE(throttle.is_slow());
  throttle.Overloaded(kRate, {}, kFirstAttempt);
  throttle.Overloaded(kRate, {}, kFirstAttempt + absl::Milliseconds(999));
  EXPECT_EQ(throttle.RateFor(kRate), 50);
  throttle.Overloaded(kRate, {}, kFirstAttempt + absl::Seconds(1));
  EXPECT_EQ(throttle.RateFor(kRate), 25);
  for (int i = 2; i < 40; ++i) throttle.Overloaded(kRate, {}, kFirstAttempt + absl::Seconds(i));
  EXPECT_EQ(throttle.RateFor(kRate), kThrottledRateMin);
  EXPECT_TRUE(throttle.is_slow());
}

TEST(Throttle, ASampleIsBadWhenMoreThanHalfOfItFailed) {
  for (const int failures : {50, 51, 100}) {
    Throttle throttle;
    for (int i = 1; i < kSampleAttempts; ++i) {
      EXPECT_FALSE(throttle.SampleAndDetectFailure(i > failures, kFirstAttempt)) << i;
    }
    EXPECT_EQ(throttle.SampleAndDetectFailure(failures < 100, kFirstAttempt), failures > 50)
        << failures;
    EXPECT_FALSE(throttle.SampleAndDetectFailure(false, kFirstAttempt)) << "the next one begins";
  }
}

TEST(Throttle, FailuresOfLongerThanAMinuteAreNoSample) {
  Throttle throttle;
  for (int i = 0; i < 10 * kSampleAttempts; ++i) {
    const Time now =
        kFirstAttempt + i * (kSampleSpan / (kSampleAttempts - 1) + absl::Microseconds(1));
    EXPECT_FALSE(throttle.SampleAndDetectFailure(false, now)) << i;
  }
}

TEST(Throttle, ATargetWithAFifthOfTheCapacityGetsAboutThat) {
  Throttle throttle;
  double sent = 0;
  for (int i = 0; i < 60'000; ++i) {  // milliseconds
    const Time now = kFirstAttempt + absl::Milliseconds(i);
    const double rate = throttle.RateFor(kRate);
    sent += rate / 1000;
    throttle.Succeeded(now);
    if (rate > 20) throttle.Overloaded(kRate, {}, now);
  }
  EXPECT_GT(sent / 60, 10);
  EXPECT_LT(sent / 60, 25);
}

TEST(Throttle, TwentySecondsOfSuccessRestoreTheRate) {
  Throttle throttle;
  for (int i = 0; i < 40; ++i) throttle.Overloaded(kRate, {}, kFirstAttempt + absl::Seconds(i));
  double rate = throttle.RateFor(kRate);
  for (int i = 0; i < 20; ++i) {
    const Time now = kFirstAttempt + absl::Seconds(40 + i);
    throttle.Succeeded(now);
    EXPECT_GT(throttle.RateFor(kRate), rate);
    throttle.Succeeded(now + absl::Milliseconds(999));
    rate = throttle.RateFor(kRate);
  }
  EXPECT_EQ(throttle.RateFor(kRate), kRate);
  EXPECT_FALSE(throttle.is_slow());
}

TEST(Throttle, AQueueSlowerThanTheFloorKeepsItsRate) {
  Throttle throttle;
  throttle.Overloaded(0.05, {}, kFirstAttempt);
  EXPECT_EQ(throttle.RateFor(0.05), 0.05);
  EXPECT_FALSE(throttle.is_slow());
}

TEST(Throttle, TheLatestRetryAfterPausesTheQueue) {
  Throttle throttle;
  throttle.Overloaded(kRate, absl::Seconds(30), kFirstAttempt);
  throttle.Overloaded(kRate, absl::Seconds(10), kFirstAttempt);
  EXPECT_EQ(throttle.paused_until(), kFirstAttempt + absl::Seconds(30));
  throttle.Overloaded(kRate, absl::Seconds(31), kFirstAttempt);
  EXPECT_EQ(throttle.paused_until(), kFirstAttempt + absl::Seconds(31)) << "also between halvings";
}

TEST(Throttle, RandomOverloadResponsesOfOneInTwentyCostLittleAtAnyRate) {
  for (const double configured : {0.5, 10.0, 30.0, 500.0}) {
    Throttle throttle;
    const Time start = absl::FromUnixSeconds(1'000'000);
    Time now = start;
    constexpr int kAttempts = 20'000;
    for (int i = 0; i < kAttempts; ++i) {
      now += absl::Seconds(1 / throttle.RateFor(configured));
      const bool is_overloaded = SplitMix(i) % 20 == 0;
      if (throttle.CountAndDetectOverload(is_overloaded, now)) {
        throttle.Overloaded(configured, absl::ZeroDuration(), now);
      } else if (!is_overloaded) {
        throttle.Succeeded(now);
      }
    }
    EXPECT_GT(kAttempts / absl::ToDoubleSeconds(now - start), 0.9 * configured) << configured;
  }
}

}  // namespace
}  // namespace sluice::core
