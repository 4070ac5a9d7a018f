// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/minute_counter.h"

#include <gtest/gtest.h>

namespace sluice::core {
namespace {

const Time kFirstMinute = absl::FromUnixSeconds(2'000'000'000);

TEST(MinuteCounter, CountsTheLastSixtySeconds) {
  MinuteCounter counter;
  for (int second = 0; second < 200; ++second) counter.Add(kFirstMinute + absl::Seconds(second));
  EXPECT_EQ(counter.Count(kFirstMinute + absl::Seconds(199)), 60u);
  EXPECT_EQ(counter.Count(kFirstMinute + absl::Seconds(229)), 30u);
  EXPECT_EQ(counter.Count(kFirstMinute + absl::Seconds(259)), 0u);
}

TEST(MinuteCounter, EventsBeforeALongPauseAreDropped) {
  MinuteCounter counter;
  for (int i = 0; i < 5; ++i) counter.Add(kFirstMinute);
  counter.Add(kFirstMinute + absl::Hours(1));
  EXPECT_EQ(counter.Count(kFirstMinute + absl::Hours(1)), 1u);
}

TEST(MinuteCounter, IsZeroBeforeAnythingHappened) {
  EXPECT_EQ(MinuteCounter().Count(kFirstMinute), 0u);
  EXPECT_EQ(MinuteCounter().Count(absl::UnixEpoch()), 0u);
}

}  // namespace
}  // namespace sluice::core
