// SPDX-License-Identifier: Apache-2.0
#include "journal/repair_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace sluice::journal::repair_state_test {
namespace {

using enum ReplicaState;
using testing::ElementsAre;

/// A node whose data ends with the frame `frame_id`, or that has no data if this is 0.
StatusRecord NodeAt(std::string address, ReplicaState state, std::uint64_t frame_id = 0) {
  return {.replica_state = state, .address = std::move(address), .data = {.link = {frame_id, 5}}};
}

TEST(RepairState, ACopyMustBeOfThisClusterAndWithinTheJournal) {
  const RepairState state{.cluster_id = 1};
  EXPECT_TRUE(state.CheckCopy({1, {9, 50}}, /*first=*/50, /*is_in_journal=*/true).ok());
  EXPECT_FALSE(state.CheckCopy({2, {9, 50}}, /*first=*/50, /*is_in_journal=*/true).ok());
  EXPECT_FALSE(state.CheckCopy({1, {9, 49}}, /*first=*/50, /*is_in_journal=*/true).ok());
}

TEST(RepairState, ACopyWithLostFramesIsGoodUntilAnOperatorHasDecidedAgainstThem) {
  const RepairState state{.cluster_id = 1, .own = {.recoveries = {.count = 2, .last = 40}}};
  Position copy{.cluster_id = 1, .link = {9, 30}, .recoveries = {.count = 1}};
  EXPECT_TRUE(state.CheckCopy(copy, 0, /*is_in_journal=*/true).ok());
  EXPECT_FALSE(state.CheckCopy(copy, 0, /*is_in_journal=*/false).ok());
  copy.recoveries.count = 2;
  EXPECT_TRUE(state.CheckCopy(copy, 0, /*is_in_journal=*/false).ok());
}

TEST(RepairState, ACopyMustFollowTheLastRecoveryThatReplacedTheHistory) {
  const RepairState state{.cluster_id = 1, .own = {.recoveries = {1, 40, 40}}};
  EXPECT_FALSE(state.CheckCopy({1, {9, 40}}, 0, /*is_in_journal=*/true).ok());
  EXPECT_TRUE(state.CheckCopy({1, {9, 41}}, 0, /*is_in_journal=*/true).ok());
}

TEST(RepairState, DonorsFollowTheCurrentHistoryAndTheOwnerIsLast) {
  RepairState state{.own = NodeAt("own", kNeedsCopy),
                    .others = {NodeAt("owner", kOwner), NodeAt("ahead", kAhead),
                               NodeAt("empty", kNeedsCopy), NodeAt("standby", kStandby)}};
  EXPECT_THAT(state.Donors(), ElementsAre("standby", "owner"));
  state.own.recoveries.floor = 40;
  EXPECT_FALSE(state.HasFollower());
  state.others[0].recoveries.floor = 40;
  EXPECT_THAT(state.Donors(), ElementsAre("owner"));
  EXPECT_TRUE(state.HasFollower());
}

TEST(RepairState, ARecoveryIsNeededForAHoldOrANodeThatIsAheadAndNotOverruled) {
  RepairState state{.own = NodeAt("own", kStandby), .others = {NodeAt("empty", kNeedsCopy)}};
  EXPECT_FALSE(state.NeedsRecovery());
  state.others.push_back(NodeAt("ahead", kAhead, 7));
  EXPECT_TRUE(state.NeedsRecovery());
  state.own.recoveries.count = 1;
  EXPECT_FALSE(state.NeedsRecovery());
  state.is_held = true;
  EXPECT_TRUE(state.NeedsRecovery());
  EXPECT_TRUE(RepairState{.own = NodeAt("own", kAhead, 7)}.NeedsRecovery());
}

TEST(RepairState, AHealthyClusterCannotBeRecoveredButOneWithoutAFollowerCan) {
  RepairState state{.own = NodeAt("own", kStandby), .others = {NodeAt("old", kNeedsCopy, 7)}};
  EXPECT_TRUE(absl::IsFailedPrecondition(state.Choose("old").status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(state.Choose(kFromJournal).status()));
  state.own.replica_state = kNeedsCopy;
  EXPECT_EQ(state.Choose("old").value_or(Recovery{}), (Recovery{.count = 1, .base_id = 7}));
}

TEST(RepairState, ARecoveryNamesTheChosenDataOrTheJournal) {
  const RepairState state{
      .own = NodeAt("own", kStandby, 3),
      .others = {NodeAt("a", kAhead, 7), NodeAt("b", kAhead, 9), NodeAt("empty", kNeedsCopy)}};
  EXPECT_EQ(state.Choose("b").value_or(Recovery{}), (Recovery{.count = 1, .base_id = 9}));
  EXPECT_EQ(state.Choose("own").value_or(Recovery{}), Recovery{.count = 1});
  EXPECT_EQ(state.Choose(kFromJournal).value_or(Recovery{}), Recovery{.count = 1});
  EXPECT_TRUE(absl::IsFailedPrecondition(state.Choose("empty").status()));
  EXPECT_TRUE(absl::IsNotFound(state.Choose("mistyped").status()));
}

TEST(RepairState, ARecoveryOutranksAllThatAnyNodeKnowsOf) {
  RepairState state{.own = NodeAt("own", kAhead, 3),
                    .others = {NodeAt("a", kNeedsCopy), NodeAt("b", kNeedsCopy)}};
  state.others[0].recoveries.count = 4;
  EXPECT_EQ(state.Choose("own")->count, 5u);
  state.others[0].data.recoveries = 8;
  EXPECT_EQ(state.Choose("own")->count, 9u);
}

}  // namespace
}  // namespace sluice::journal::repair_state_test
