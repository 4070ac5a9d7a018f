// SPDX-License-Identifier: Apache-2.0
//
// How many keys a dispatcher starts, and what becomes of those that failed.

#include "testing/dispatcher_test_base.h"

namespace sluice::workqueue {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class DispatcherLimitsTest : public DispatcherTestBase {
 protected:
  /// Starts the key in a process with this identity.
  Claim StartAs(const std::string& identity, const std::string& key) {
    owners_.push_back(MakeQueue({.identity = identity}));
    StatusOr<Claim> claim = owners_.back()->Start(Queued(key));
    SLUICE_CHECK(claim.ok(), Message(claim.status()));
    return *std::move(claim);
  }
  void EnqueueAll(const std::vector<std::string>& keys) {
    for (const std::string& key : keys) MustEnqueue(key);
  }
  /// How many keys start before the first has ended.
  std::size_t StartedTogether(DispatcherOptions options) {
    const auto dispatcher = MakeDispatcher(std::move(options));
    std::size_t started = 0;
    handler_ = [&](const workqueue::Run&) {
      ++started;
      dispatcher->RunNext({});
      return Outcome::Done();
    };
    EXPECT_TRUE(dispatcher->Pass().ok());
    EXPECT_TRUE(dispatcher->ReadPage().ok());
    dispatcher->RunNext({});
    return started;
  }

  std::vector<std::unique_ptr<WorkQueue>> owners_;  // outlive the claims
};

TEST_F(DispatcherLimitsTest, KeysOfTheSameOwnerAndOfOthersCountApart) {
  queue_ = MakeQueue({.identity = "a"});
  EnqueueAll({"1", "2", "3", "4", "5", "6"});
  const Claim own = StartAs("a", "1");
  const Claim foreign = StartAs("b", "2");
  const Claim nameless = StartAs("", "3");
  EXPECT_EQ(StartedTogether({.total_concurrency = 5, .owner_concurrency = 2}), 1u);
}

TEST_F(DispatcherLimitsTest, NothingStartsWhileOthersUseTheTotal) {
  EnqueueAll({"1", "2", "3"});
  const Claim first = StartAs("b", "1");
  const Claim second = StartAs("b", "2");
  EXPECT_EQ(StartedTogether({.total_concurrency = 2}), 0u);
  EXPECT_EQ(StartedTogether({.total_concurrency = 1}), 0u);
}

TEST(DispatcherOptionsTest, OwnerConcurrencyNeedsAnIdentity) {
  const Status status = Validate({.owner_concurrency = 1}, {});
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_EQ(Message(status), "owner concurrency requires a non-empty queue identity");
  EXPECT_TRUE(Validate({.owner_concurrency = 1}, {.identity = "a"}).ok());
}

TEST_F(DispatcherLimitsTest, BatchLimitsThePassAndTheNextContinues) {
  EnqueueAll({"1", "2", "3"});
  const auto dispatcher = MakeDispatcher({.batch_size = 2});
  ASSERT_TRUE(dispatcher->Pass().ok());
  ASSERT_TRUE(dispatcher->ReadPage().ok());
  EXPECT_TRUE(dispatcher->RunNext({}));
  EXPECT_TRUE(dispatcher->RunNext({}));
  EXPECT_FALSE(dispatcher->RunNext({}));
  ASSERT_TRUE(dispatcher->Pass().ok());
  EXPECT_TRUE(dispatcher->RunNext({}));
  EXPECT_THAT(runs_, SizeIs(3));
}

TEST_F(DispatcherLimitsTest, LostClaimIsNotPartOfTheBatch) {
  EnqueueAll({"1", "2"});
  const auto dispatcher = MakeDispatcher({.batch_size = 1});
  ASSERT_TRUE(dispatcher->Pass().ok());
  ASSERT_TRUE(dispatcher->ReadPage().ok());
  const Claim faster = StartAs("b", "1");
  EXPECT_TRUE(dispatcher->RunNext({}));
  EXPECT_EQ(runs_.back().key, "2");
}

TEST_F(DispatcherLimitsTest, CallerMayChooseTheBackoff) {
  EnqueueAll({"a"});
  handler_ = [](const workqueue::Run&) { return Outcome::Failed("x"); };
  std::vector<std::int64_t> asked;
  const auto dispatcher = MakeDispatcher({.backoff = [&](std::int64_t attempt) {
    asked.push_back(attempt);
    return attempt == 1 ? absl::Seconds(7) : absl::ZeroDuration();
  }});
  EXPECT_THAT(RunAll(*dispatcher), ElementsAre("a"));
  EXPECT_GE(Delay("a"), absl::Seconds(6));
  EXPECT_LE(Delay("a"), absl::Seconds(7));
  clock_.Advance(absl::Seconds(7));
  EXPECT_THAT(RunAll(*dispatcher), ElementsAre("a"));
  EXPECT_GE(Delay("a"), absl::Seconds(59));  // of the queue
  EXPECT_THAT(asked, ElementsAre(1, 2));
}

TEST_F(DispatcherLimitsTest, KeyWithAnUnknownOutcomeIsLeftUntilItsLeaseHasEnded) {
  EnqueueAll({"a"});
  handler_ = [](const workqueue::Run&) { return Outcome::Unknown("the connection was lost"); };
  const auto dispatcher = MakeDispatcher();
  EXPECT_THAT(RunAll(*dispatcher), ElementsAre("a"));
  EXPECT_THAT(Names(), ElementsAre("in-progress/a"));
  ASSERT_THAT(failures_, SizeIs(1));
  EXPECT_EQ(failures_[0].action, FailureEvent::Action::kUnknown);
  EXPECT_THAT(RunAll(*dispatcher), IsEmpty());
  clock_.Advance(kLease + absl::Seconds(10));
  handler_ = [](const workqueue::Run&) { return Outcome::Done(); };
  EXPECT_THAT(RunAll(*dispatcher), ElementsAre("a"));
  EXPECT_EQ(runs_.back().attempt, 2);
}

TEST_F(DispatcherLimitsTest, KeyWithoutALimitNeverBecomesADeadLetter) {
  ASSERT_TRUE(bucket_.Create("queued/a", {{std::string(kAttempts), "500"}}).ok());
  RunOnce(Outcome::Failed("x"), {.attempts_max = 0});
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
  EXPECT_EQ(AttemptsOf(Queued("a").metadata), 501);
}

TEST_F(DispatcherLimitsTest, FailuresOfTheInfrastructureAreMarkedAndWaitAsLong) {
  EnqueueAll({"a"});
  Outcome outcome = Outcome::Failed("no network");
  outcome.is_infrastructure = true;
  RunOnce(outcome);
  EXPECT_GE(Delay("a"), absl::Seconds(29));
  EXPECT_LE(Delay("a"), absl::Seconds(45));
  ASSERT_THAT(failures_, SizeIs(1));
  EXPECT_TRUE(failures_[0].is_infrastructure);
  EXPECT_FALSE(failures_[0].is_no_retry);
}

}  // namespace
}  // namespace sluice::workqueue
