// SPDX-License-Identifier: Apache-2.0
#include "journal/inspection.h"

#include <gtest/gtest.h>

#include <string>

#include "env/virtual_clock.h"
#include "journal/testing/memory_journal.h"

namespace sluice::journal::inspection_test {
namespace {

constexpr std::uint64_t kCluster = 1;
constexpr LinkName kFrame{3, 1};

class Inspection : public testing::Test, public env::Random {
 protected:
  Inspection() { Found(); }

  /// Makes the journal a founding claim and a frame.
  void Found() {
    const std::string body = EncodeClusterConfig(config_);
    journal_.records = {EncodeHeader({Kind::kClaim, kCluster, kCluster}, body) + body,
                        EncodeHeader({Kind::kFrame, kCluster, kFrame.id, {kCluster, 0}}, "")};
    journal_.at_start = {0, 2};
  }
  Status HoldWithDataUpTo(const LinkName& last) {
    return HoldIfAhead(journal_, {.address = "node"}, {false, {kCluster, last, config_}}, clock_,
                       *this);
  }
  std::uint64_t Bits() override { return 77; }

  ClusterConfig config_{.cluster = "sluice", .owner = "owner"};
  MemoryJournal journal_;
  env::VirtualClock clock_{absl::UnixEpoch()};
};

TEST_F(Inspection, AJournalContainsALinkOnlyAtItsOffsetAndUnderItsId) {
  EXPECT_TRUE(Contains(journal_, kFrame).value_or(false));
  for (const LinkName& other : {LinkName{5, 1}, LinkName{3, 0}, LinkName{3, 2}}) {
    EXPECT_FALSE(Contains(journal_, other).value_or(true)) << other.id << " " << other.offset;
  }
  journal_.at_start.first = 1;
  EXPECT_TRUE(Contains(journal_, kFrame).value_or(false));
  EXPECT_FALSE(Contains(journal_, {kCluster, 0}).value_or(true));
  journal_.records[1] = "foreign";
  EXPECT_FALSE(Contains(journal_, kFrame).value_or(true));
}

TEST_F(Inspection, AFailedReadOrADamagedRecordIsNoAnswer) {
  for (std::string& record : journal_.records) record.back() ^= 1;
  EXPECT_TRUE(absl::IsDataLoss(Contains(journal_, kFrame).status()));
  EXPECT_TRUE(absl::IsDataLoss(HasWholeHistory(journal_, kCluster).status()));
  journal_.read_error = OutOfRange("gone");
  EXPECT_TRUE(absl::IsUnavailable(Contains(journal_, kFrame).status()));
  EXPECT_TRUE(absl::IsUnavailable(HasWholeHistory(journal_, kCluster).status()));
}

TEST_F(Inspection, TheWholeHistoryBeginsWithTheFirstClaimOfAClusterWithoutEarlierData) {
  EXPECT_TRUE(HasWholeHistory(journal_, kCluster).value_or(false));
  EXPECT_FALSE(HasWholeHistory(journal_, kCluster + 1).value_or(true));
  journal_.at_start.first = 1;
  EXPECT_FALSE(HasWholeHistory(journal_, kCluster).value_or(true));
  config_.is_adopted = true;
  Found();
  EXPECT_FALSE(HasWholeHistory(journal_, kCluster).value_or(true));
}

TEST_F(Inspection, ANodeWritesAHoldOnlyIfTheJournalLacksItsLastFrame) {
  EXPECT_TRUE(HoldWithDataUpTo(kFrame).ok());
  EXPECT_EQ(journal_.records.size(), 2u);
  for (const LinkName& lost : {LinkName{5, 2}, LinkName{5, 1}}) {
    Found();
    EXPECT_TRUE(HoldWithDataUpTo(lost).ok());
    ASSERT_EQ(journal_.records.size(), 3u);
    EXPECT_TRUE(journal_.unconfirmed.empty());
    Chain chain({kCluster, kFrame});
    EXPECT_EQ(*chain.Read(2, *DecodeRecord(journal_.records[2])), Chain::Verdict::kHold);
  }
}

}  // namespace
}  // namespace sluice::journal::inspection_test
