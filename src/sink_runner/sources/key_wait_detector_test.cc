// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/key_wait_detector.h"

#include <gtest/gtest.h>

namespace sluice::sink_runner::key_wait_detector_test {
namespace {

Time At(int seconds) { return absl::FromUnixSeconds(seconds); }

TEST(KeyWaitDetector, FollowsTheLabelWithoutReadingIt) {
  KeyWaitDetector detector(/*has_label=*/false);
  detector.OnMessage("a", At(0), /*is_previous_open=*/false, At(0));
  detector.OnSettled(At(10));
  detector.OnMessage("a", At(1), /*is_previous_open=*/false, At(10));
  EXPECT_TRUE(detector.do_keys_wait());
  detector.OnMessage("a", At(2), /*is_previous_open=*/true, At(10));
  EXPECT_FALSE(detector.do_keys_wait());
}

TEST(KeyWaitDetector, IgnoresATrickleAWrongClockAndARedelivery) {
  KeyWaitDetector detector(/*has_label=*/false);
  for (int second = 100; second <= 200; second += 10) {
    detector.OnSettled(At(second));
    detector.OnMessage("a", At(second - 60), /*is_previous_open=*/false, At(second));
  }
  detector.OnMessage("b", At(0), /*is_previous_open=*/true, At(203));
  EXPECT_FALSE(detector.do_keys_wait());
}

}  // namespace
}  // namespace sluice::sink_runner::key_wait_detector_test
