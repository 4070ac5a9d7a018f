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

}  // namespace
}  // namespace sluice::cli::display_test
