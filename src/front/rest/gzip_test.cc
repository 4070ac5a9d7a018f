// SPDX-License-Identifier: Apache-2.0
#include "front/rest/gzip.h"

#include <gtest/gtest.h>

#include "base/testing/compress.h"

namespace sluice::front {
namespace {

constexpr std::size_t kEnough = 1 << 20;

TEST(Gunzip, RestoresTheOriginal) {
  for (const std::string& text :
       {std::string(), std::string("{}"), std::string(100'000, 'x') + "end"}) {
    EXPECT_EQ(*Gunzip(Gzip(text), kEnough), text);
  }
}

TEST(Gunzip, RefusesInvalidStreams) {
  const std::string packed = Gzip("a text of some length, a text of some length");
  for (std::size_t length = 0; length < packed.size(); ++length) {
    EXPECT_FALSE(Gunzip(packed.substr(0, length), kEnough).ok()) << length;
  }
  EXPECT_FALSE(Gunzip(packed + "x", kEnough).ok());
  EXPECT_FALSE(Gunzip("{}", kEnough).ok());
}

TEST(Gunzip, LimitsTheSize) {
  const std::string packed = Gzip(std::string(kEnough, 'x'));
  EXPECT_LT(packed.size(), kEnough / 100);
  EXPECT_TRUE(Gunzip(packed, kEnough).ok());
  const Status refused = Gunzip(packed, kEnough - 1).status();
  EXPECT_TRUE(absl::IsInvalidArgument(refused));
  EXPECT_NE(std::string(Message(refused)).find("1048575"), std::string::npos);
}

}  // namespace
}  // namespace sluice::front
