// SPDX-License-Identifier: Apache-2.0
#include "journal/chain.h"

#include <gtest/gtest.h>

#include <string>

namespace sluice::journal {
namespace {

using enum Chain::Verdict;

constexpr std::uint64_t kCluster = 1;
constexpr LinkName kEnd{10, 100};

class ChainTest : public testing::Test {
 protected:
  StatusOr<Chain::Verdict> Read(const Header& header, std::string_view body = "") {
    return chain_.Read(++offset_, {header, body});
  }
  Chain::Verdict Part(std::uint32_t number, std::string_view body) {
    return *Read({Kind::kFrame, kCluster, 11, kEnd, number, 3}, body);
  }
  Chain::Verdict Claim(std::uint64_t id, const std::string& owner) {
    return *Read({Kind::kClaim, kCluster, id, kEnd}, EncodeClusterConfig({.owner = owner}));
  }

  Chain chain_{{kCluster, kEnd}};
  Offset offset_ = kEnd.offset;
};

TEST_F(ChainTest, FirstLinkThatNamesTheEndWins) {
  EXPECT_EQ(*Read({Kind::kProbe, kCluster, 19, kEnd}), kVoid);
  EXPECT_EQ(Claim(20, "a"), kAccepted);
  EXPECT_EQ(Claim(20, "a"), kVoid);
  EXPECT_EQ(Claim(21, "b"), kVoid);
  EXPECT_EQ(*Read({Kind::kFrame, kCluster, 11, kEnd}), kVoid);
  EXPECT_EQ(chain_.end().link, (LinkName{20, 102}));
  EXPECT_EQ(chain_.end().config.owner, "a");
}

TEST_F(ChainTest, PartsComeInAnyOrderAndTwice) {
  EXPECT_EQ(Part(2, "e"), kPart);
  EXPECT_EQ(Part(0, "ab"), kPart);
  EXPECT_EQ(Part(2, "e"), kVoid);
  EXPECT_EQ(Part(1, "cd"), kAccepted);
  EXPECT_EQ(chain_.body(), "abcde");
  EXPECT_EQ(chain_.end().link, (LinkName{11, 104}));
}

TEST_F(ChainTest, ClaimBetweenPartsVoidsTheFrame) {
  EXPECT_EQ(Part(0, "ab"), kPart);
  EXPECT_EQ(Part(1, "cd"), kPart);
  EXPECT_EQ(Claim(20, "a"), kAccepted);
  EXPECT_EQ(Part(2, "e"), kVoid);
}

TEST_F(ChainTest, RecordOfAnotherHistoryIsAHoldOrAnError) {
  EXPECT_EQ(*Read({Kind::kFrame, kCluster, 11, {99, 100}}), kHold);
  EXPECT_EQ(*Read({Kind::kProbe, kCluster, 11, {99, 500}}), kHold);
  EXPECT_TRUE(absl::IsFailedPrecondition(Read({Kind::kFrame, 2, 11, {99, 101}}).status()));
  EXPECT_EQ(chain_.end().link, kEnd);
}

TEST_F(ChainTest, StraysOfOtherClustersAreVoid) {
  EXPECT_EQ(*Read({Kind::kClaim, 2, 2, {}}), kVoid);          // a founder that came late
  EXPECT_EQ(*Read({Kind::kFrame, 3, 11, {99, 500}}), kVoid);  // from a deleted topic
}

}  // namespace
}  // namespace sluice::journal
