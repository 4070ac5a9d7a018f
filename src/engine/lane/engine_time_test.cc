// SPDX-License-Identifier: Apache-2.0
// Tests the engine's time while the clock is wrong, is corrected, or is moved by hand, with a clock
// whose wall time and monotonic time are set separately.
#include "engine/lane/engine_time.h"

#include <gtest/gtest.h>

namespace sluice::engine {
namespace {

const Time kStart = absl::FromUnixSeconds(1'800'000'000);
constexpr Duration kDay = absl::Hours(24);
constexpr Duration kNone = absl::ZeroDuration();

class EngineTimeTest : public testing::Test {
 protected:
  env::ClockReading Read() const { return {kStart + passed_ + wrong_, absl::Hours(77) + passed_}; }

  // A start on data that was last used `ago`, when nothing was in doubt.
  void Start(Duration ago, bool is_virtual = false) {
    const Time last = kStart + passed_ - ago;
    Start({.last = last, .names_deleted_until = last - absl::Minutes(50)}, is_virtual);
  }
  void Start(const EngineTime::Past& past, bool is_virtual = false) {
    time_.emplace(is_virtual);
    time_->Start(past, Read());
  }
  // Time passes; the server reads the clock once a second.
  void Pass(Duration span) {
    for (; span > kNone; span -= absl::Seconds(1)) {
      passed_ += std::min(span, absl::Seconds(1));
      const Time before = time_->now();
      time_->Observe(Read());
      EXPECT_GE(time_->now(), before);
    }
  }
  // How far the engine's time is ahead of the right time.
  Duration Lead() const { return time_->now() - (kStart + passed_); }
  Time Sure() const { return time_->doubt().Sure(time_->now()); }

  Duration passed_;  // real time since kStart
  Duration wrong_;   // error of the wall clock
  std::optional<EngineTime> time_;
};

TEST_F(EngineTimeTest, EqualsTheClock) {
  Start(kNone);
  for (const Duration slip : {kNone, absl::Microseconds(3), absl::Seconds(-2), absl::Seconds(7)}) {
    wrong_ = slip;
    Pass(absl::Minutes(1));
    EXPECT_EQ(Lead(), slip);
  }
  EXPECT_EQ(Sure(), time_->now());
  EXPECT_EQ(time_->TakeDowntime(), kNone);
}

TEST_F(EngineTimeTest, IgnoresAShortJumpOfTheClock) {
  Start(kNone);
  for (const Duration ahead : {absl::Minutes(5), kDay * 40, kDay * 4000}) {
    wrong_ = ahead;
    Pass(absl::Seconds(55));
    EXPECT_EQ(Lead(), kNone);
    wrong_ = kNone;
    Pass(absl::Seconds(5));
    EXPECT_EQ(Lead(), kNone);
  }
  EXPECT_EQ(Sure(), time_->now());
  EXPECT_EQ(time_->TakeDowntime(), kNone);
}

TEST_F(EngineTimeTest, IgnoresAClockThatKeepsJumping) {
  Start(kNone);
  for (int n = 1; n < 20; ++n) {
    wrong_ = kDay * n;
    Pass(absl::Seconds(50));
    EXPECT_EQ(Lead(), kNone);
  }
}

TEST_F(EngineTimeTest, FollowsALastingJumpWhichStaysInDoubtForLonger) {
  wrong_ = -kDay;
  Start(kDay + absl::Seconds(1));
  Pass(absl::Minutes(15));
  EXPECT_EQ(Lead(), -kDay);
  wrong_ = kNone;
  Pass(kJumpHold + absl::Seconds(2));
  EXPECT_EQ(Lead(), kNone);
  EXPECT_EQ(Sure(), time_->now() - kDay);
  Pass(kDoubtHold - absl::Seconds(3));
  EXPECT_EQ(Sure(), time_->now() - kDay);
  Pass(absl::Seconds(5));
  EXPECT_EQ(Sure(), time_->now());
}

TEST_F(EngineTimeTest, RunsSlowerUntilAClockThatWasSetBackHasCaughtUp) {
  wrong_ = absl::Hours(1);
  Start(kNone);
  EXPECT_EQ(Lead(), absl::Hours(1));
  wrong_ = kNone;
  Pass(absl::Seconds(100));
  EXPECT_EQ(Lead(), absl::Hours(1) - absl::Seconds(10));
  Pass(absl::Hours(10));
  EXPECT_EQ(Lead(), kNone);
}

TEST_F(EngineTimeTest, GainsNothingFromAClockThatIsSetBackRepeatedly) {
  wrong_ = absl::Hours(2);
  Start(kNone);
  Duration lead = Lead();
  for (int n = 0; n < 10; ++n) {
    wrong_ = -absl::Hours(1);
    Pass(absl::Seconds(3));
    EXPECT_LT(Lead(), lead);
    lead = Lead();
    wrong_ = kNone;
    Pass(absl::Seconds(3));
    EXPECT_LT(Lead(), lead);
    lead = Lead();
  }
}

TEST_F(EngineTimeTest, TranslatesTheTimesOfClients) {
  wrong_ = absl::Hours(1);
  Start(kNone);
  wrong_ = kNone;
  Pass(absl::Seconds(1));
  const auto reaches = [this](Duration in) {
    const Time when = time_->WhenClockSays(kStart + passed_ + in);
    const EngineTime before = *time_;
    const Duration passed_before = passed_;
    Pass(in - absl::Seconds(1));
    EXPECT_LT(time_->now(), when);
    Pass(absl::Seconds(1));
    EXPECT_GE(time_->now() + absl::Milliseconds(1), when);
    passed_ = passed_before;
    time_.emplace(before);
  };
  for (const Duration in : {absl::Minutes(1), absl::Hours(5), absl::Hours(20)}) reaches(in);
  const Time long_ago = kStart - absl::Hours(3);
  EXPECT_EQ(time_->WhenClockSays(long_ago), long_ago) << "what is past is past";
  EXPECT_EQ(time_->WhenClockSays(kStart), time_->now() - absl::Seconds(1)) << "just now";
}

TEST_F(EngineTimeTest, AStartAfterLongDowntimeFollowsTheClockAndIsInDoubt) {
  Start(kDay * 3);
  EXPECT_EQ(Lead(), kNone);
  EXPECT_EQ(time_->TakeDowntime(), kDay * 3);
  EXPECT_EQ(time_->TakeDowntime(), kNone);
  EXPECT_EQ(Sure(), kStart - kDay * 3);
  const Time now = time_->now();
  EXPECT_EQ(time_->doubt().SureSince(now, now + kDay), now + kDay) << "what began since";
  Pass(kDoubtHold - absl::Seconds(1));
  EXPECT_EQ(Sure(), time_->now() - kDay * 3);
  Pass(absl::Seconds(1));
  EXPECT_EQ(Sure(), time_->now());
}

TEST_F(EngineTimeTest, AStartWithAWrongClockStaysInDoubtAfterARestartWithARightOne) {
  wrong_ = kDay * 40;
  Start(absl::Minutes(1));
  Pass(absl::Minutes(3));
  wrong_ = kNone;
  Pass(absl::Hours(1));
  EXPECT_LE(Sure(), kStart + passed_);
  for (int n = 0; n < 2; ++n) {
    // Expired names were deleted only up to the time that was not in doubt.
    Start({.last = time_->now(), .names_deleted_until = Sure()});
    EXPECT_LE(Sure(), kStart + passed_);
    Pass(absl::Hours(1));
    EXPECT_LE(Sure(), kStart + passed_);
  }
}

TEST_F(EngineTimeTest, NewDataIsNotInDoubt) {
  Start(EngineTime::Past{});
  EXPECT_EQ(Sure(), kStart);
  EXPECT_EQ(time_->TakeDowntime(), kNone);
}

TEST_F(EngineTimeTest, SleepOfTheMachineIsDowntimeNotAJump) {
  Start(kNone);
  passed_ += kDay * 2;
  EXPECT_TRUE(time_->Observe(Read()));
  EXPECT_EQ(Lead(), kNone);
  EXPECT_EQ(Sure(), time_->now());
  EXPECT_EQ(time_->TakeDowntime(), kDay * 2);
}

TEST_F(EngineTimeTest, SleepDoesNotConfirmAJump) {
  Start(kNone);
  wrong_ = kDay * 40;
  Pass(absl::Seconds(5));
  passed_ += kDay;
  Pass(absl::Seconds(5));
  EXPECT_EQ(Lead(), kNone);
  wrong_ = kNone;
  Pass(absl::Seconds(5));
  EXPECT_EQ(Lead(), kNone);
  EXPECT_EQ(time_->TakeDowntime(), kDay + absl::Seconds(1));
}

TEST_F(EngineTimeTest, ReportsClockSkewAndForAMinuteAfterIt) {
  Start(kNone);
  EXPECT_FALSE(time_->is_clock_skewed());
  wrong_ = -absl::Hours(1);
  Pass(absl::Seconds(1));
  EXPECT_TRUE(time_->is_clock_skewed());
  EXPECT_LT(time_->clock_ahead(), absl::Minutes(-59));
  wrong_ = kNone;
  Pass(absl::Seconds(50));
  EXPECT_TRUE(time_->is_clock_skewed());
  Pass(absl::Seconds(15));
  EXPECT_FALSE(time_->is_clock_skewed());
  EXPECT_EQ(time_->clock_ahead(), kNone);
}

TEST_F(EngineTimeTest, AVirtualClockIsFollowedAtOnce) {
  constexpr bool kIsVirtual = true;
  Start(-kDay * 20, kIsVirtual);  // the data is from a moment to which a test had moved the clock
  const Time last = time_->now();
  EXPECT_EQ(last, kStart + kDay * 20);
  wrong_ = kDay * 20 - absl::Seconds(1);  // it is moved to just before that moment
  time_->Observe(Read());
  EXPECT_EQ(time_->now(), last);
  passed_ += absl::Seconds(10);  // and by ten seconds
  time_->Observe(Read());
  EXPECT_EQ(time_->now(), last + absl::Seconds(10));
  wrong_ = kDay * 60;
  time_->Observe(Read());
  EXPECT_EQ(Lead(), kDay * 60);
  EXPECT_EQ(Sure(), time_->now());
  EXPECT_EQ(time_->TakeDowntime(), kNone);
}

}  // namespace
}  // namespace sluice::engine
