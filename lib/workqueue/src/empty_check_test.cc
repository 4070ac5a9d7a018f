// SPDX-License-Identifier: Apache-2.0
#include "empty_check.h"

#include <optional>

#include "testing/dispatcher_test_base.h"

namespace sluice::workqueue {
namespace {

class EmptyCheckTest : public DispatcherTestBase {
 protected:
  bool IsEmpty() {
    return EmptyCheck(&queue_->context(), {.pass_interval = absl::Seconds(1)}).IsEmpty();
  }
};

TEST_F(EmptyCheckTest, RetriesAndLeasesCountButDelayedKeysAndDeadLettersDoNot) {
  MustEnqueue("later", {.not_before = clock_.Now() + absl::Hours(1)});
  EXPECT_TRUE(IsEmpty());
  MustEnqueue("a");
  EXPECT_FALSE(IsEmpty());
  Claim claim = MustStart("a");
  EXPECT_FALSE(IsEmpty());
  ASSERT_TRUE(claim.Requeue({.delay = absl::Hours(2)}).ok());
  EXPECT_FALSE(IsEmpty());
  ASSERT_TRUE(MustStart("a").DeadLetter().ok());
  EXPECT_TRUE(IsEmpty());
  clock_.Advance(absl::Hours(1));
  EXPECT_FALSE(IsEmpty());
}

TEST_F(EmptyCheckTest, KeyBehindAPageOfDelayedKeysIsFound) {
  for (std::size_t i = 0; i < kPageMax; ++i) {
    MustEnqueue(std::to_string(i), {.not_before = clock_.Now() + absl::Hours(1)});
  }
  MustEnqueue("last");
  EXPECT_FALSE(IsEmpty());
}

TEST_F(EmptyCheckTest, KeyThatIsClaimedBetweenTwoListingsIsFound) {
  MustEnqueue("a");
  std::optional<Claim> claim;
  store_.After(StoreCall::kList, [&] { claim = MustStart("a"); });
  EXPECT_FALSE(IsEmpty());
}

TEST_F(EmptyCheckTest, StoreThatFailsIsNotEmptyAndIsNotAskedAgainAtOnce) {
  EmptyCheck check(&queue_->context(), {.pass_interval = absl::Seconds(1)});
  store_.Fail(StoreCall::kList, Unavailable("down"));
  EXPECT_FALSE(check.IsEmpty());
  EXPECT_FALSE(check.IsEmpty());
  EXPECT_EQ(store_.count(StoreCall::kList), 1);
  clock_.Advance(absl::Seconds(5));
  EXPECT_TRUE(check.IsEmpty());
}

TEST_F(EmptyCheckTest, RunReturnsWhenTheQueueIsEmpty) {
  MustEnqueue("a");
  MustEnqueue("b");
  DispatcherOptions options;
  options.stops_when_empty = true;
  options.pass_interval = absl::Milliseconds(1);
  MakeDispatcher(options)->Run({});
  EXPECT_THAT(runs_, testing::SizeIs(2));
  EXPECT_THAT(Names(), testing::IsEmpty());
}

}  // namespace
}  // namespace sluice::workqueue
