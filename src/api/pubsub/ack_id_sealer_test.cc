// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/ack_id_sealer.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>

#include "absl/strings/escaping.h"

namespace sluice::api {
namespace {

constexpr std::size_t kLengthMax = 128;

core::AckId Id(std::uint64_t subscription, std::uint64_t sequence, std::uint64_t generation) {
  return {subscription, {sequence, generation}};
}

TEST(AckIdSealer, OpensSealedIds) {
  const AckIdSealer ids(7);
  constexpr std::uint64_t kMost = std::numeric_limits<std::uint64_t>::max();
  for (const core::AckId& id : {Id(1, 2, 3), Id(0, 0, 0), Id(kMost, kMost - 1, kMost - 2)}) {
    const std::string text = ids.Seal(id);
    EXPECT_LE(text.size(), kLengthMax);
    const auto opened = ids.Open(text);
    ASSERT_TRUE(opened.ok());
    EXPECT_EQ(opened->subscription, id.subscription);
    EXPECT_EQ(opened->token, id.token);
  }
}

TEST(AckIdSealer, IdsAreBase64urlOfLittleEndianNumbers) {
  const std::string text = AckIdSealer(7).Seal(Id(0xfbefbe, 0xffffffff, 3));
  std::string bytes;
  ASSERT_TRUE(absl::WebSafeBase64Unescape(text, &bytes));
  EXPECT_EQ(absl::WebSafeBase64Escape(bytes), text);
  EXPECT_EQ(absl::BytesToHexString(bytes.substr(0, 24)),
            "beeffb0000000000ffffffff000000000300000000000000");
}

TEST(AckIdSealer, OpensIdsOfAnEqualKey) {
  EXPECT_TRUE(AckIdSealer(7).Open(AckIdSealer(7).Seal(Id(1, 2, 3))).ok());
}

TEST(AckIdSealer, RefusesIdsOfAnotherKey) {
  const AckIdSealer one(7);
  const AckIdSealer two(8);
  const std::string text = one.Seal(Id(1, 2, 3));
  EXPECT_EQ(two.Open(text).status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_TRUE(one.Open(text).ok()) << "the cached key is replaced";
}

TEST(AckIdSealer, SealsEachField) {
  const AckIdSealer ids(7);
  const std::string text = ids.Seal(Id(1, 2, 3));
  EXPECT_NE(text, ids.Seal(Id(2, 2, 3)));
  EXPECT_NE(text, ids.Seal(Id(1, 3, 3)));
  EXPECT_NE(text, ids.Seal(Id(1, 2, 4)));
}

TEST(AckIdSealer, RefusesModifiedIds) {
  const AckIdSealer ids(7);
  const std::string text = ids.Seal(Id(1, 2, 3));
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string other = text;
    other[at] = other[at] == 'A' ? 'B' : 'A';
    EXPECT_EQ(ids.Open(other).status().code(), absl::StatusCode::kInvalidArgument) << at;
  }
}

TEST(AckIdSealer, RefusesOtherText) {
  const AckIdSealer ids(7);
  const std::string text = ids.Seal(Id(1, 2, 3));
  for (const std::string& other :
       {std::string(), std::string("x"), text.substr(1), text.substr(0, text.size() - 1),
        text + "A", text + text, std::string("projects/p/subscriptions/s:1"), std::string(48, '\0'),
        std::string(1 << 20, 'A')}) {
    EXPECT_EQ(ids.Open(other).status().code(), absl::StatusCode::kInvalidArgument)
        << other.substr(0, 60);
  }
}

}  // namespace
}  // namespace sluice::api
