// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/topic_doubt.h"

#include <gtest/gtest.h>

namespace sluice::sink_runner::topic_doubt_test {
namespace {

constexpr Duration kTick = absl::Milliseconds(10);
constexpr TopicDoubt::Poll kRecord{.has_record = true};

class TopicDoubtTest : public testing::Test {
 protected:
  TopicDoubtTest() { doubt_.Clear(now_); }

  bool IsDue(const TopicDoubt::Poll& poll, Duration pause = kTick) {
    now_ += pause;
    const bool is_due = doubt_.IsDueAfter(poll, now_);
    if (is_due) doubt_.Clear(now_);
    return is_due;
  }
  bool BecomesDueWithin(Duration span) {
    for (const Time end = now_ + span; now_ < end;) {
      if (IsDue({})) return true;
    }
    return false;
  }

  Time now_ = absl::FromUnixSeconds(1'800'000'000);
  TopicDoubt doubt_;
};

TEST_F(TopicDoubtTest, APauseRaisesDoubtSoonerWithoutABacklog) {
  EXPECT_FALSE(IsDue(kRecord, TopicDoubt::kIdlePauseMax));
  EXPECT_FALSE(IsDue(kRecord, TopicDoubt::kBusyPauseMax));
  EXPECT_TRUE(IsDue(kRecord, TopicDoubt::kBusyPauseMax + kTick));
  EXPECT_FALSE(IsDue({}, TopicDoubt::kIdlePauseMax + kTick));
  EXPECT_TRUE(IsDue(kRecord));
  EXPECT_FALSE(IsDue(kRecord));
}

TEST_F(TopicDoubtTest, AfterAConnectionErrorTheFirstResponseIsNotTrusted) {
  for (const TopicDoubt::Poll& response : {kRecord, TopicDoubt::Poll{.has_end = true}}) {
    EXPECT_FALSE(IsDue({.has_connection_error = true}));
    EXPECT_FALSE(BecomesDueWithin(absl::Minutes(1)));
    EXPECT_TRUE(IsDue(response));
  }
}

TEST_F(TopicDoubtTest, AComparisonIsDueOnceDenialsCease) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_FALSE(IsDue({.has_denial = true}));
    EXPECT_FALSE(BecomesDueWithin(TopicDoubt::kQuietTime - kTick));
  }
  EXPECT_TRUE(IsDue({}));
  EXPECT_TRUE(IsDue({.has_record = true, .has_denial = true}));
}

}  // namespace
}  // namespace sluice::sink_runner::topic_doubt_test
