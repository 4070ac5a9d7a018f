// SPDX-License-Identifier: Apache-2.0
#include "base/duration_text.h"

#include <gtest/gtest.h>

namespace sluice {
namespace {

TEST(DurationText, DaysCombineWithOtherUnits) {
  EXPECT_EQ(ParseDurationText("7d"), absl::Hours(168));
  EXPECT_EQ(ParseDurationText("1.5d"), absl::Hours(36));
  EXPECT_EQ(ParseDurationText("1d12h30m"), absl::Hours(36) + absl::Minutes(30));
  EXPECT_EQ(ParseDurationText("250ms1d"), absl::Hours(24) + absl::Milliseconds(250));
  EXPECT_EQ(ParseDurationText("-1d1h"), absl::Hours(-25));
  EXPECT_EQ(ParseDurationText("0d"), absl::ZeroDuration());
  EXPECT_EQ(ParseDurationText("0"), absl::ZeroDuration());
  EXPECT_EQ(ParseDurationText("+5ns"), absl::Nanoseconds(5));
}

TEST(DurationText, EveryNumberNeedsExactlyOneUnit) {
  for (const char* text :
       {"", "-", "7", "d", ".d", "1d0", "1dd", "1hd", "1day", "1 d", "1d-1h", "1..5d", "1,5d"}) {
    EXPECT_EQ(ParseDurationText(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace sluice
