// SPDX-License-Identifier: Apache-2.0
//
// What two processes can do to one key at the same time. Each test puts a step of one process
// between two requests of another, and fails if the condition of the second request is removed.

#include <thread>

#include "testing/queue_test_base.h"

namespace sluice::workqueue {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class RacesTest : public QueueTestBase {
 protected:
  /// A claim that ends as if its process were killed: nothing is settled.
  void StartAndDie(const std::string& key) { const Claim claim = MustStart(key); }
  void EndLease() { clock_.Advance(kLease + absl::Minutes(1)); }

  // Another process, which no step of the script interrupts.
  ScriptedStore direct_{&bucket_};
  std::unique_ptr<WorkQueue> other_ = *WorkQueue::Make({.store = &direct_,
                                                        .clock = &clock_,
                                                        .random = &random_,
                                                        .metrics = &metrics_,
                                                        .pause = [](Duration) {},
                                                        .refresh_threads = 0},
                                                       {.lease = kLease});
};

TEST_F(RacesTest, ProducersOfOneKeyMerge) {
  store_.Before(StoreCall::kCreate,
                [&] { EXPECT_TRUE(other_->Enqueue("a", {.priority = 5}).ok()); });
  MustEnqueue("a", {.priority = 3});
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
  EXPECT_EQ(PriorityOf(Queued("a").metadata), 5);
}

TEST_F(RacesTest, RequestThatMeetsAClaimIsQueuedAgain) {
  for (const StoreCall call : {StoreCall::kGet, StoreCall::kPatch}) {
    MustEnqueue("a");
    StatusOr<Claim> claim = absl::CancelledError();
    store_.Before(call, [&] { claim = other_->Start(Queued("a")); });
    MustEnqueue("a", {.priority = 1});
    ASSERT_TRUE(claim.ok()) << claim.status();
    EXPECT_THAT(Names(), ElementsAre("in-progress/a", "queued/a"));
    EXPECT_TRUE(claim->Complete().ok());
    ASSERT_TRUE(bucket_.Delete("queued/a", {}).ok());
  }
}

TEST_F(RacesTest, ConcurrentMergesBothSurvive) {
  const Time later = clock_.Now() + absl::Hours(1);
  MustEnqueue("a", {.not_before = later + absl::Hours(1)});
  store_.Before(StoreCall::kPatch, [&] {
    EXPECT_TRUE(other_->Enqueue("a", {.priority = 9, .not_before = later + absl::Hours(1)}).ok());
  });
  MustEnqueue("a", {.priority = 4, .not_before = later});
  EXPECT_EQ(PriorityOf(Queued("a").metadata), 9);
  EXPECT_EQ(NotBeforeOf(Queued("a").metadata), later);
}

TEST_F(RacesTest, RequestDuringAClaimIsCoveredByTheRun) {
  MustEnqueue("a", {.priority = 1});
  store_.Before(StoreCall::kDelete,
                [&] { EXPECT_TRUE(other_->Enqueue("a", {.priority = 50}).ok()); });
  Claim claim = MustStart("a");
  EXPECT_THAT(Names(), ElementsAre("in-progress/a"));
  EXPECT_TRUE(claim.Requeue({.delay = absl::Seconds(1)}).ok());
  EXPECT_EQ(PriorityOf(Queued("a").metadata), 50);
}

TEST_F(RacesTest, RequestForALaterTimeIsNotCoveredByTheRun) {
  const Time later = clock_.Now() + absl::Hours(1);
  MustEnqueue("a");
  store_.Before(StoreCall::kDelete, [&] {
    EXPECT_TRUE(other_->Enqueue("a", {.not_before = later, .is_floor = true}).ok());
  });
  EXPECT_TRUE(MustStart("a").Complete().ok());
  EXPECT_EQ(NotBeforeOf(Queued("a").metadata), later);
}

TEST_F(RacesTest, ListedKeyThatRanMeanwhileIsNotStarted) {
  MustEnqueue("a");
  const Object listed = Queued("a");
  EXPECT_TRUE(other_->Start(listed)->Complete().ok());
  EXPECT_TRUE(absl::IsNotFound(queue_->Start(listed).status()));

  MustEnqueue("a");  // a new object, for which the listed attempts and priority are not true
  EXPECT_TRUE(IsLostClaim(queue_->Start(listed).status()));
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
  EXPECT_EQ(metrics_.Value("workqueue_lost_start_races_total"), 2);
}

TEST_F(RacesTest, ListedKeyThatWasDelayedMeanwhileIsNotStarted) {
  MustEnqueue("a");
  const Object listed = Queued("a");
  EXPECT_TRUE(other_->Start(listed)->Requeue({.delay = absl::Hours(1), .is_floor = true}).ok());
  EXPECT_TRUE(IsLostClaim(queue_->Start(listed).status()));

  MustEnqueue("b");
  const Object listed_b = Queued("b");  // here only the metadata changes
  MustEnqueue("b", {.not_before = clock_.Now() + absl::Hours(1), .is_floor = true});
  EXPECT_TRUE(absl::IsFailedPrecondition(queue_->Start(listed_b).status()));
  EXPECT_THAT(Names(), ElementsAre("queued/a", "queued/b"));
}

TEST_F(RacesTest, RetriedDeleteOfAClaimSparesANewRequest) {
  const Time later = clock_.Now() + absl::Hours(1);
  MustEnqueue("a");
  store_.LoseReply(StoreCall::kDelete, ResourceExhausted("429"),
                   [&] { EXPECT_TRUE(other_->Enqueue("a", {.not_before = later}).ok()); });
  const Claim claim = MustStart("a");
  EXPECT_THAT(Names(), ElementsAre("in-progress/a", "queued/a"));
}

TEST_F(RacesTest, KeyWhoseClaimCannotBeFinishedRunsOnceMore) {
  MustEnqueue("a");
  store_.Fail(StoreCall::kDelete, Unavailable("503"));
  Claim claim = MustStart("a");
  EXPECT_TRUE(claim.Complete(false).ok());
  EXPECT_THAT(Ready(), ElementsAre("a"));
}

TEST_F(RacesTest, KeyThatIsClaimedOnAFullDiskRunsOnce) {
  MustEnqueue("a");
  store_.Fail(StoreCall::kDelete, StoreFull("queue.db"));
  Claim claim = MustStart("a");
  EXPECT_TRUE(claim.Complete(false).ok());
  EXPECT_THAT(Names(), ElementsAre());
}

TEST_F(RacesTest, ClaimWithoutAReplyIsRecognised) {
  MustEnqueue("a");
  store_.LoseReply(StoreCall::kCopy);
  Claim claim = MustStart("a");
  EXPECT_THAT(Names(), ElementsAre("in-progress/a"));
  clock_.Advance(kLease / 2);
  queue_->RefreshLeases();
  EXPECT_GT(LeaseOf(Held("a").metadata), clock_.Now() + kLease / 2);
  EXPECT_TRUE(claim.Complete().ok());
}

TEST_F(RacesTest, ClaimThatDidNotHappenLeavesTheKeyToOthers) {
  MustEnqueue("a");
  const Object listed = Queued("a");
  store_.Fail(StoreCall::kCopy, Unavailable("503"));
  EXPECT_TRUE(absl::IsUnavailable(queue_->Start(listed).status()));
  StatusOr<Claim> others = absl::CancelledError();
  store_.Before(StoreCall::kCopy, [&] { others = other_->Start(listed); });
  EXPECT_TRUE(IsLostClaim(queue_->Start(listed).status()));
  ASSERT_TRUE(others.ok());
  EXPECT_TRUE(others->Complete().ok());
}

TEST_F(RacesTest, QueuedKeyIsNotStartedWhileItRuns) {
  MustEnqueue("a");
  const Claim running = MustStart("a");
  MustEnqueue("a");
  EXPECT_TRUE(absl::IsAlreadyExists(queue_->Start(Queued("a")).status()));
  EXPECT_THAT(Names(), ElementsAre("in-progress/a", "queued/a"));
}

TEST_F(RacesTest, DeathDuringAClaimLeavesOneKey) {
  MustEnqueue("a");
  store_.Fail(StoreCall::kDelete, Internal("killed"));
  StartAndDie("a");
  EXPECT_THAT(Names(), ElementsAre("in-progress/a", "queued/a"));
  EndLease();
  EXPECT_TRUE(queue_->IsOrphaned(Held("a")));
  EXPECT_TRUE(other_->Requeue(Held("a"))->is_done);
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
  EXPECT_EQ(metrics_.Value("workqueue_expired_leases_total"), 1);
}

TEST_F(RacesTest, ProcessThatSleptDuringAClaimSparesTheQueuedKey) {
  MustEnqueue("a");
  store_.Before(StoreCall::kDelete, [&] {
    EndLease();
    EXPECT_TRUE(other_->Requeue(Held("a"))->is_done);
    EXPECT_TRUE(other_->Enqueue("a").ok());  // relies on the queued object
  });
  StartAndDie("a");
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
}

TEST_F(RacesTest, AttemptsOfAKeyThatIsQueuedWhileItRunsAddUp) {
  MustEnqueue("a");
  for (int attempt = 1; attempt <= 5; ++attempt) {
    Claim claim = MustStart("a");
    EXPECT_EQ(claim.attempts(), attempt);
    MustEnqueue("a");
    EXPECT_TRUE(claim.Requeue().ok());
  }
}

TEST_F(RacesTest, RefreshedKeyIsNotTakenFromItsOwner) {
  MustEnqueue("a");
  Claim claim = MustStart("a");
  const Object listed = Held("a");
  clock_.Advance(kLease / 2);
  queue_->RefreshLeases();
  EXPECT_FALSE(other_->Requeue(listed)->is_done);
  EXPECT_FALSE(*other_->DeadLetter(listed));
  EXPECT_THAT(Names(), ElementsAre("in-progress/a"));
  MustEnqueue("a");  // the same when the destination exists
  EXPECT_FALSE(other_->Requeue(listed)->is_done);
  EXPECT_THAT(Names(), ElementsAre("in-progress/a", "queued/a"));
  EXPECT_TRUE(claim.Complete().ok());
}

TEST_F(RacesTest, KeySettledSinceItWasListedIsNotRecovered) {
  MustEnqueue("a");
  Claim claim = MustStart("a");
  const Object listed = Held("a");
  EXPECT_TRUE(claim.Complete().ok());
  EXPECT_FALSE(other_->Requeue(listed)->is_done);
  EXPECT_FALSE(*other_->DeadLetter(listed));
  EXPECT_THAT(Names(), IsEmpty());
  MustEnqueue("a");
  const Claim next = MustStart("a");
  EXPECT_FALSE(other_->Requeue(listed)->is_done);
  EXPECT_THAT(Names(), ElementsAre("in-progress/a"));
}

TEST_F(RacesTest, RefreshDuringARecoveryKeepsTheRunAndTheQueuedKey) {
  MustEnqueue("a");
  const Claim claim = MustStart("a");
  clock_.Advance(kLease / 2);
  direct_.Before(StoreCall::kDelete, [&] { queue_->RefreshLeases(); });
  EXPECT_FALSE(other_->Requeue(Held("a"))->is_done);
  EXPECT_THAT(Names(), ElementsAre("in-progress/a", "queued/a"));
}

TEST_F(RacesTest, StaleOwnerChangesNothing) {
  const std::vector<std::function<Status(Claim&)>> settlements = {
      [](Claim& claim) { return claim.Complete(); },
      [](Claim& claim) { return claim.Requeue().status(); },
      [](Claim& claim) { return claim.DeadLetter(); }};
  for (const auto& settle : settlements) {
    MustEnqueue("a");
    Claim stale = MustStart("a");
    EndLease();
    EXPECT_TRUE(other_->Requeue(Held("a"))->is_done);
    StatusOr<Claim> current = other_->Start(Queued("a"));
    ASSERT_TRUE(current.ok());
    ASSERT_TRUE(bucket_.Create("dead-letter/a", {}).ok());
    EXPECT_TRUE(settle(stale).ok());
    EXPECT_THAT(Names(), ElementsAre("dead-letter/a", "in-progress/a"));
    EXPECT_TRUE(current->Complete().ok());
    EXPECT_THAT(Names(), IsEmpty());
  }
}

TEST_F(RacesTest, KeyReplacedDuringARequeueStays) {
  MustEnqueue("a");
  Claim stale = MustStart("a");
  StatusOr<Claim> current = absl::CancelledError();
  store_.Before(StoreCall::kDelete, [&] {
    EndLease();
    EXPECT_TRUE(other_->Requeue(Held("a"))->is_done);
    current = other_->Start(Queued("a"));
    EXPECT_TRUE(other_->Enqueue("a").ok());
  });
  EXPECT_TRUE(stale.Requeue().ok());
  ASSERT_TRUE(current.ok());
  EXPECT_THAT(Names(), ElementsAre("in-progress/a", "queued/a"));
}

TEST_F(RacesTest, RequeueRetriesWhenTheQueuedKeyVanishes) {
  MustEnqueue("a");
  Claim claim = MustStart("a");
  MustEnqueue("a");
  store_.ResetCounts();
  store_.Before(StoreCall::kGet, [&] { EXPECT_TRUE(bucket_.Delete("queued/a", {}).ok()); });
  EXPECT_TRUE(claim.Requeue().ok());
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
  EXPECT_EQ(store_.count(StoreCall::kCopy), 2);
  EXPECT_EQ(store_.count(StoreCall::kDelete), 1);
}

TEST_F(RacesTest, DeathDuringASettlementRunsTheKeyOnceMore) {
  MustEnqueue("a");
  Claim requeued = MustStart("a");
  store_.Fail(StoreCall::kDelete, Internal("killed"));
  EXPECT_FALSE(requeued.Requeue().ok());
  EndLease();
  EXPECT_TRUE(other_->Requeue(Held("a"))->is_done);
  EXPECT_THAT(Names(), ElementsAre("queued/a"));

  Claim dead = MustStart("a");
  store_.Fail(StoreCall::kDelete, Internal("killed"));
  EXPECT_FALSE(dead.DeadLetter().ok());
  EXPECT_THAT(Names(), ElementsAre("dead-letter/a", "in-progress/a"));
  EndLease();
  EXPECT_TRUE(other_->Requeue(Held("a"))->is_done);
  EXPECT_TRUE(MustStart("a").Complete().ok());
  EXPECT_THAT(Names(), IsEmpty());
}

TEST_F(RacesTest, LeaseEndsForOthersAfterAGrace) {
  MustEnqueue("a");
  const Claim claim = MustStart("a");
  const Object held = Held("a");
  clock_.Set(*LeaseOf(held.metadata) + kLease / 10);
  EXPECT_FALSE(other_->IsOrphaned(held));
  clock_.Advance(absl::Seconds(1));
  EXPECT_TRUE(other_->IsOrphaned(held));
  for (const char* lease : {"", "garbage"}) {
    EXPECT_TRUE(other_->IsOrphaned({.metadata = {{"lease-expiration", lease}}}));
  }
}

TEST_F(RacesTest, RefusedCallsAreRetriedWithBackoff) {
  for (int i = 0; i < 3; ++i) store_.Fail(StoreCall::kCreate, ResourceExhausted("429"));
  MustEnqueue("a");
  EXPECT_EQ(store_.count(StoreCall::kCreate), 4);
  delays_.clear();
  Claim claim = MustStart("a");
  store_.Fail(StoreCall::kDelete, ResourceExhausted("429"));
  store_.Fail(StoreCall::kDelete, Aborted("409"));
  EXPECT_TRUE(claim.Complete(false).ok());
  ASSERT_EQ(delays_.size(), 2u);
  EXPECT_GE(delays_[0], absl::Milliseconds(500));
  EXPECT_LT(delays_[0], absl::Seconds(1));
  EXPECT_GE(delays_[1], absl::Seconds(1));
  EXPECT_LT(delays_[1], absl::Seconds(2));
}

TEST_F(RacesTest, StoreThatIsDownLeavesTheKeyInProgress) {
  MustEnqueue("a");
  Claim claim = MustStart("a");
  store_.Fail(StoreCall::kCopy, Unavailable("503"));
  EXPECT_TRUE(absl::IsUnavailable(claim.Requeue().status()));
  EXPECT_THAT(Names(), ElementsAre("in-progress/a"));
  EXPECT_TRUE(claim.Requeue().ok());  // a retry is safe
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
}

TEST_F(RacesTest, HotKeyTakesTheLargestPriorityOfManyProducers) {
  constexpr int kProducers = 8;
  {
    std::vector<std::jthread> producers;
    for (int i = 1; i <= kProducers; ++i) {
      producers.emplace_back([&, i] {
        const Status status = other_->Enqueue("hot", {.priority = i});
        EXPECT_TRUE(status.ok()) << status;
      });
    }
  }
  EXPECT_EQ(PriorityOf(Queued("hot").metadata), kProducers);
}

}  // namespace
}  // namespace sluice::workqueue
