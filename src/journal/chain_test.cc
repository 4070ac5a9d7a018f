// SPDX-License-Identifier: Apache-2.0
#include "journal/chain.h"

#include <gtest/gtest.h>

#include <string>

#include "journal/status_record.h"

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

  Chain::Verdict Report(ReplicaState state, std::uint64_t recoveries,
                        std::uint64_t cluster = kCluster) {
    return *Read({.cluster_id = cluster, .id = 30},
                 EncodeStatusRecord({.replica_state = state, .data = {.recoveries = recoveries}}));
  }
  Chain::Verdict Recover(const Recovery& recovery, std::uint64_t cluster = kCluster) {
    return *Read({Kind::kRecovery, cluster, 31}, EncodeRecovery(recovery));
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

TEST_F(ChainTest, PartsOfTwoLinksAreNotMixed) {
  EXPECT_EQ(Part(0, "ab"), kPart);
  EXPECT_EQ(*Read({Kind::kFrame, kCluster, 12, kEnd, 1, 3}, "XX"), kPart);
  EXPECT_EQ(Part(2, "e"), kPart);
  EXPECT_EQ(Part(1, "cd"), kAccepted);
  EXPECT_EQ(chain_.body(), "abcde");
}

TEST_F(ChainTest, LinkMustNameBothTheIdAndTheOffsetOfTheEnd) {
  EXPECT_EQ(*Read({Kind::kFrame, kCluster, 11, {kEnd.id, kEnd.offset - 1}}), kVoid);
  EXPECT_FALSE(chain_.is_held());
  EXPECT_EQ(*Read({Kind::kFrame, kCluster, 11, {kEnd.id, kEnd.offset + 1}}), kHold);
}

TEST_F(ChainTest, HoldOutlastsVoidRecordsAndEndsWithALink) {
  for (const ReplicaState state :
       {ReplicaState::kStandby, ReplicaState::kOwner, ReplicaState::kNeedsCopy}) {
    EXPECT_EQ(Report(state, 0), kVoid);
  }
  EXPECT_EQ(Report(ReplicaState::kAhead, 0, /*cluster=*/2), kVoid);
  EXPECT_FALSE(chain_.is_held());
  EXPECT_EQ(Report(ReplicaState::kAhead, 0), kHold);
  EXPECT_EQ(Report(ReplicaState::kStandby, 0), kVoid);
  EXPECT_EQ(Part(0, "ab"), kPart);
  EXPECT_TRUE(chain_.is_held());
  EXPECT_EQ(Claim(20, "a"), kAccepted);
  EXPECT_FALSE(chain_.is_held());
}

TEST_F(ChainTest, RecoveryEndsAHoldAndOverrulesOnlyOlderData) {
  EXPECT_EQ(Report(ReplicaState::kAhead, 0), kHold);
  EXPECT_EQ(Recover({.count = 1, .read_to = offset_, .base_id = 7}, /*cluster=*/2), kVoid);
  EXPECT_TRUE(chain_.is_held());
  EXPECT_EQ(Recover({.count = 1, .read_to = offset_}), kVoid);
  EXPECT_FALSE(chain_.is_held());
  EXPECT_EQ(chain_.end().recoveries, (Recoveries{.count = 1, .last = offset_}));
  EXPECT_EQ(Report(ReplicaState::kAhead, 0), kVoid);
  EXPECT_EQ(Report(ReplicaState::kAhead, 1), kHold);
}

TEST_F(ChainTest, RecoveryIsVoidUnlessItsWriterHadReadThePreviousOne) {
  Recover({.count = 5, .read_to = offset_});
  const Offset first = offset_;
  EXPECT_EQ(Recover({.count = 6, .read_to = first, .base_id = 7}), kVoid);
  EXPECT_EQ(chain_.end().recoveries, (Recoveries{5, first, -1}));
  const Recovery informed{.count = 2, .read_to = first + 1, .base_id = 7};
  EXPECT_EQ(Recover(informed), kReplaced);
  const Offset second = offset_;
  EXPECT_EQ(chain_.end().recoveries, (Recoveries{5, second, second}));
  --offset_;
  EXPECT_EQ(Recover(informed), kReplaced) << "the same record, read again";
  Recover({.count = 6, .read_to = second + 1});
  EXPECT_EQ(chain_.end().recoveries, (Recoveries{6, offset_, second}));
}

TEST_F(ChainTest, TruncatedBodyIsAnErrorAndChangesNothing) {
  for (const Header& header :
       {Header{Kind::kClaim, kCluster, 20, kEnd}, Header{Kind::kRecovery, kCluster, 20},
        Header{.cluster_id = kCluster}}) {
    EXPECT_TRUE(absl::IsDataLoss(Read(header, "\1").status())) << static_cast<int>(header.kind);
    EXPECT_EQ(chain_.end(), (Position{kCluster, kEnd}));
  }
}

}  // namespace
}  // namespace sluice::journal
