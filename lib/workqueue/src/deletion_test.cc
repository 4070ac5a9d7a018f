// SPDX-License-Identifier: Apache-2.0
#include "deletion.h"

#include <optional>

#include "testing/dispatcher_test_base.h"

namespace sluice::workqueue {
namespace {

class DeletionTest : public DispatcherTestBase {
 protected:
  static constexpr auto kForce = WorkQueue::IfLeased::kDelete;

  /// Gives the key "a" an object in each state.
  Claim InAllStates() {
    MustEnqueue("a");
    EXPECT_TRUE(MustStart("a").DeadLetter().ok());
    MustEnqueue("a");
    Claim claim = MustStart("a");
    MustEnqueue("a");
    return claim;
  }
};

TEST_F(DeletionTest, KeyInBackoffDoesNotRunFromAStaleShortlist) {
  MustEnqueue("a");
  const auto dispatcher = MakeDispatcher();
  handler_ = [](const workqueue::Run&) { return Outcome::Failed("no"); };
  ASSERT_THAT(RunAll(*dispatcher), testing::ElementsAre("a"));
  MustEnqueue("ab", {.not_before = clock_.Now() + absl::Hours(2)});
  EXPECT_TRUE(queue_->Delete("a").ok());
  clock_.Advance(absl::Hours(1));
  EXPECT_THAT(RunAll(*dispatcher), testing::IsEmpty());
  EXPECT_THAT(Names(), testing::ElementsAre("queued/ab"));
  EXPECT_TRUE(absl::IsNotFound(queue_->Delete("a")));
  EXPECT_TRUE(absl::IsInvalidArgument(queue_->Delete("")));
}

TEST_F(DeletionTest, LeasedKeyIsRefusedWithoutAChangeUntilItsLeaseExpires) {
  const Claim claim = InAllStates();
  EXPECT_TRUE(absl::IsFailedPrecondition(queue_->Delete("a")));
  EXPECT_THAT(Names(), testing::SizeIs(3));
  clock_.Advance(2 * kLease);
  EXPECT_TRUE(queue_->Delete("a").ok());
  EXPECT_THAT(Names(), testing::IsEmpty());
}

TEST_F(DeletionTest, ForcedDeletionEndsTheRunAndItsOwnerCannotPutTheKeyBack) {
  Claim claim = InAllStates();
  EXPECT_TRUE(queue_->Delete("a", kForce).ok());
  clock_.Advance(kLease / 2);
  queue_->RefreshLeases();
  EXPECT_TRUE(claim.ownership().stop_requested());
  EXPECT_TRUE(claim.Requeue().ok());
  EXPECT_TRUE(claim.DeadLetter().ok());
  EXPECT_THAT(Names(), testing::IsEmpty());
}

TEST_F(DeletionTest, FailureOfADeletedKeyIsNotReportedAsARetry) {
  MustEnqueue("a");
  handler_ = [this](const workqueue::Run&) {
    EXPECT_TRUE(queue_->Delete("a", kForce).ok());
    return Outcome::Failed("no");
  };
  RunAll(*MakeDispatcher());
  ASSERT_THAT(failures_, testing::SizeIs(1));
  EXPECT_EQ(failures_[0].action, FailureEvent::Action::kLost);
}

TEST_F(DeletionTest, KeyThatIsClaimedMeanwhileIsRefused) {
  MustEnqueue("a");
  std::optional<Claim> claim;
  store_.Before(StoreCall::kDelete, [&] { claim = MustStart("a"); });
  EXPECT_TRUE(absl::IsFailedPrecondition(queue_->Delete("a")));
  EXPECT_THAT(Names(), testing::ElementsAre("in-progress/a"));
}

TEST_F(DeletionTest, KeyThatIsRequeuedMeanwhileIsDeleted) {
  MustEnqueue("a");
  Claim claim = MustStart("a");
  store_.Before(StoreCall::kDelete, [&] { EXPECT_TRUE(claim.Requeue().ok()); });
  EXPECT_TRUE(queue_->Delete("a", kForce).ok());
  EXPECT_THAT(Names(), testing::IsEmpty());
}

TEST_F(DeletionTest, InterruptedDeletionStartsNoSecondRunAndCanBeRepeated) {
  for (int deletions = 0; deletions < 3; ++deletions) {
    const Claim claim = InAllStates();
    for (int i = 0; i < deletions; ++i) store_.Pass(StoreCall::kDelete);
    store_.Fail(StoreCall::kDelete, Internal("killed"));
    EXPECT_FALSE(queue_->Delete("a", kForce).ok());
    EXPECT_THAT(RunAll(*MakeDispatcher()), testing::IsEmpty());
    EXPECT_TRUE(queue_->Delete("a", kForce).ok());
    EXPECT_THAT(Names(), testing::IsEmpty());
  }
}

}  // namespace
}  // namespace sluice::workqueue
