// SPDX-License-Identifier: Apache-2.0
#include "cli/common/display.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/escaping.h"

namespace sluice::cli::display_test {
namespace {

using ::testing::EndsWith;

TEST(Display, RatesAreRounded) {
  EXPECT_EQ(RateText(2.98828, 10), "3.0 of 10");
  EXPECT_EQ(RateText(0, 0.5), "0 of 0.5");
  EXPECT_EQ(RateText(1e6, 1e6), "1000000");
  EXPECT_EQ(RateText(1.0 / 60), "0.02");
}

TEST(Display, OnlyBinaryDataStaysInBase64) {
  for (const std::string text : {"", "{\"a\": 1}\r\n", "\x1b[1mx", "M\xfcller", "日本語"}) {
    EXPECT_EQ(DataText(absl::Base64Escape(text)), text);
  }
  EXPECT_EQ(DataText("/wA="), "binary data, 2 bytes (base64) /wA=");
  EXPECT_EQ(DataPreview(absl::Base64Escape("\x08\x01")), "binary data, 2 bytes");
  EXPECT_EQ(DataPreview(absl::Base64Escape("\xff\xd8\xff")), "binary data, 3 bytes");
  const std::string start(59, 'a');
  EXPECT_EQ(DataPreview(absl::Base64Escape(start + "ä")), start + "...");
}

TEST(Display, LongAgesAreInDays) {
  EXPECT_EQ(AgeCell(absl::Hours(48) - absl::Milliseconds(1)), "47h59m59s");
  EXPECT_EQ(AgeCell(absl::Hours(48)), "2d0h");
  EXPECT_EQ(AgeCell(absl::Hours(167.5)), "6d23h");
}

TEST(Display, OnlyLongWaitsAreRewritten) {
  EXPECT_EQ(WaitText("at 10:00:00Z (in 7199h59m56.890524s); x"), "at 10:00:00Z (in 300 days); x");
  EXPECT_EQ(WaitText("72h has been blocked for 72h1s by 96h"),
            "72h has been blocked for 3 days by 96h");
  for (const char* text : {"10:00:00Z (in 47h59m)", "10:00:00Z (now)", "Z (in ", ""}) {
    EXPECT_EQ(WaitText(text), text);
  }
}

}  // namespace
}  // namespace sluice::cli::display_test
