// SPDX-License-Identifier: Apache-2.0
#include "stream_schedule.h"

#include <gtest/gtest.h>

#include "sluice/env/system.h"

namespace sluice::gcp {
namespace {

using namespace std::chrono_literals;

class StreamScheduleTest : public testing::Test {
 protected:
  /// Opens a stream that lasts this long. Returns whether its end is worth a warning.
  bool RunStream(env::MonotonicTime::duration lasts, bool has_response = false) {
    now = schedule.open_at();
    schedule.OnOpen(now);
    if (has_response) schedule.OnResponse();
    now += lasts;
    return schedule.OnEnd(now, random);
  }
  [[nodiscard]] env::MonotonicTime::duration backoff() const { return schedule.open_at() - now; }

  env::SystemRandom random;
  env::MonotonicTime now{1h};
  StreamSchedule schedule{now, absl::Seconds(30)};
};

TEST_F(StreamScheduleTest, AStreamThatEndsForSilenceIsNotAFailure) {
  for (int i = 0; i < 20; ++i) {
    EXPECT_FALSE(RunStream(60s));
    EXPECT_LT(backoff(), 200ms);
  }
}

TEST_F(StreamScheduleTest, TheSecondFailureBeginsAnOutageAndTheBackoffGrows) {
  EXPECT_FALSE(RunStream(1s));
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(RunStream(1s));
  EXPECT_GT(backoff(), 5s);
  EXPECT_LE(backoff(), 12s);
  EXPECT_FALSE(RunStream(1s, true));
  EXPECT_LT(backoff(), 200ms) << "after a stream with messages";
}

TEST_F(StreamScheduleTest, ARequestIsDueAfterSilence) {
  schedule.OnOpen(now);
  EXPECT_EQ(schedule.heartbeat_at(), now + 30s);
  schedule.OnRequest(now + 30s);
  EXPECT_EQ(schedule.heartbeat_at(), now + 60s);
}

}  // namespace
}  // namespace sluice::gcp
