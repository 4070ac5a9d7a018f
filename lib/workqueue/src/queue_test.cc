// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/queue.h"

#include "testing/queue_test_base.h"

namespace sluice::workqueue {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr Duration kPeriod = absl::Seconds(30);

class QueueTest : public QueueTestBase {
 protected:
  Time In(Duration wait) const { return clock_.Now() + wait; }
};

TEST_F(QueueTest, OldestKeysComeFirstUpToTheLimit) {
  for (int i = 0; i < 25; ++i) MustEnqueue(fmt::format("key-{}", i));
  EXPECT_THAT(Ready(), ElementsAre("key-0", "key-1", "key-2", "key-3", "key-4"));
}

TEST_F(QueueTest, KeyQueuedTwiceIsOneKey) {
  MustEnqueue("foo");
  MustEnqueue("foo");
  EXPECT_THAT(Ready(), ElementsAre("foo"));
  EXPECT_EQ(metrics_.Value("workqueue_added_keys"), 2);
  EXPECT_EQ(metrics_.Value("workqueue_deduped_keys"), 1);
}

TEST_F(QueueTest, LargerPriorityWinsAndAgeIsKept) {
  MustEnqueue("foo");
  MustEnqueue("bar");
  MustEnqueue("bar", {.priority = 1000});
  EXPECT_THAT(Ready(), ElementsAre("bar", "foo"));
  MustEnqueue("foo", {.priority = 1000});
  EXPECT_THAT(Ready(), ElementsAre("foo", "bar"));
  MustEnqueue("bar", {.priority = 1001});
  EXPECT_THAT(Ready(), ElementsAre("bar", "foo"));
  MustEnqueue("low", {.priority = -5});
  EXPECT_THAT(Ready(), ElementsAre("bar", "foo", "low"));
}

TEST_F(QueueTest, EqualKeysAreInTheOrderOfTheirNames) {
  for (const char* key : {"c", "a", "b"}) ASSERT_TRUE(queue_->Enqueue(key).ok());
  EXPECT_THAT(Ready(), ElementsAre("a", "b", "c"));
}

TEST_F(QueueTest, EnqueueTakesFewRequests) {
  store_.ResetCounts();
  MustEnqueue("foo", {.priority = 5});
  EXPECT_EQ(store_.requests(), 1);
  store_.ResetCounts();
  MustEnqueue("foo", {.priority = 5});
  EXPECT_EQ(store_.requests(), 2);
  EXPECT_EQ(store_.count(StoreCall::kPatch), 0);
  store_.ResetCounts();
  MustEnqueue("foo", {.priority = 6});
  EXPECT_EQ(store_.requests(), 3);
}

TEST_F(QueueTest, ClaimTakesTwoRequestsAndCompletionOneOrTwo) {
  MustEnqueue("foo");
  const Object queued = Queued("foo");
  store_.ResetCounts();
  StatusOr<Claim> claim = queue_->Start(queued);
  ASSERT_TRUE(claim.ok()) << claim.status();
  EXPECT_EQ(store_.requests(), 2);
  store_.ResetCounts();
  EXPECT_TRUE(claim->Complete(false).ok());
  EXPECT_EQ(store_.requests(), 1);
  EXPECT_THAT(Names(), IsEmpty());
  MustEnqueue("foo");
  Claim second = MustStart("foo");
  store_.ResetCounts();
  EXPECT_TRUE(second.Complete().ok());
  EXPECT_EQ(store_.requests(), 2);
}

TEST_F(QueueTest, BadKeysAndOptionsAreRefusedAlone) {
  const std::vector<NewKey> keys = {{"a"}, {""}, {"b\n"}, {"c", {.is_floor = true}}, {"d"}};
  const std::vector<Status> results = queue_->EnqueueAll(keys);
  ASSERT_EQ(results.size(), keys.size());
  EXPECT_TRUE(results[0].ok() && results[4].ok());
  for (const int bad : {1, 2, 3}) EXPECT_TRUE(absl::IsInvalidArgument(results[bad])) << bad;
  EXPECT_THAT(Ready(), ElementsAre("a", "d"));
  EXPECT_TRUE(absl::IsInvalidArgument(queue_->Get("").status()));
}

TEST_F(QueueTest, StartedKeyHasAttemptsLeaseAndOwner) {
  const auto owned = MakeQueue({.identity = "here"});
  MustEnqueue("foo", {.priority = 7});
  ASSERT_TRUE(bucket_.Patch("queued/foo", {}, {{"foreign", "kept"}, {"owner", "stale"}}).ok());
  const StatusOr<Claim> claim = owned->Start(Queued("foo"));
  ASSERT_TRUE(claim.ok()) << claim.status();
  EXPECT_EQ(claim->key(), "foo");
  EXPECT_EQ(claim->priority(), 7);
  EXPECT_EQ(claim->attempts(), 1);
  EXPECT_THAT(Names(), ElementsAre("in-progress/foo"));
  const Object held = Held("foo");
  EXPECT_EQ(held.version.generation, claim->fencing_token());
  EXPECT_EQ(held.metadata.at("attempts"), "1");
  EXPECT_EQ(held.metadata.at("owner"), "here");
  EXPECT_EQ(held.metadata.at("foreign"), "kept");
  EXPECT_EQ(LeaseOf(held.metadata), absl::FromUnixSeconds(absl::ToUnixSeconds(In(kLease))));
}

TEST_F(QueueTest, KeyQueuedWhileItRunsRunsAgain) {
  MustEnqueue("foo");
  Claim claim = MustStart("foo");
  MustEnqueue("foo");
  EXPECT_THAT(Names(), ElementsAre("in-progress/foo", "queued/foo"));
  EXPECT_TRUE(claim.Complete().ok());
  EXPECT_THAT(Ready(), ElementsAre("foo"));
}

TEST_F(QueueTest, RequeuedKeyIsLastOfItsPriority) {
  MustEnqueue("foo");
  MustEnqueue("bar");
  EXPECT_TRUE(MustStart("foo").Requeue().ok());
  EXPECT_THAT(Ready(), ElementsAre("bar", "foo"));
}

TEST_F(QueueTest, PriorityKeysWaitLongerAfterEachAttempt) {
  MustEnqueue("foo", {.priority = 1000});
  for (const int periods : {1, 2, 3}) {
    EXPECT_TRUE(MustStart("foo").Requeue().ok());
    clock_.Advance(periods * kPeriod - absl::Seconds(2));
    EXPECT_THAT(Ready(), IsEmpty()) << periods;
    clock_.Advance(absl::Seconds(2));
    EXPECT_THAT(Ready(), ElementsAre("foo")) << periods;
  }
}

TEST_F(QueueTest, DelayResetsAttemptsAndBackoffKeepsThem) {
  MustEnqueue("foo");
  EXPECT_TRUE(MustStart("foo").Requeue({.backoff_delay = kPeriod}).ok());
  EXPECT_THAT(Ready(), IsEmpty());
  clock_.Advance(kPeriod);
  EXPECT_THAT(Ready(), ElementsAre("foo"));
  Claim second = MustStart("foo");
  EXPECT_EQ(second.attempts(), 2);
  EXPECT_TRUE(second.Requeue({.delay = kPeriod, .backoff_delay = kPeriod}).ok());
  Claim third = MustStart("foo");
  EXPECT_EQ(third.attempts(), 3);
  EXPECT_TRUE(third.Requeue({.delay = kPeriod}).ok());
  EXPECT_EQ(MustStart("foo").attempts(), 1);
}

TEST_F(QueueTest, PlainRequestReleasesADelayedKeyButNotAFloor) {
  MustEnqueue("plain", {.not_before = In(10 * kPeriod)});
  MustEnqueue("floor", {.not_before = In(kPeriod), .is_floor = true});
  EXPECT_THAT(Ready(), IsEmpty());
  MustEnqueue("plain");
  MustEnqueue("floor");
  EXPECT_THAT(Ready(), ElementsAre("plain"));
  clock_.Advance(kPeriod);
  EXPECT_THAT(Ready(), ElementsAre("plain", "floor"));
}

TEST_F(QueueTest, FloorOfARequeueLastsUntilTheNextRun) {
  MustEnqueue("foo");
  EXPECT_TRUE(MustStart("foo").Requeue({.delay = kPeriod, .is_floor = true}).ok());
  MustEnqueue("foo");
  EXPECT_THAT(Ready(), IsEmpty());
  clock_.Advance(kPeriod);
  EXPECT_THAT(Ready(), ElementsAre("foo"));
  EXPECT_TRUE(MustStart("foo").Requeue({.delay = kPeriod}).ok());
  MustEnqueue("foo");
  EXPECT_THAT(Ready(), ElementsAre("foo"));
}

TEST_F(QueueTest, FloorOfARequeueHoldsForTheKeyThatWasQueuedMeanwhile) {
  MustEnqueue("foo");
  Claim claim = MustStart("foo");
  MustEnqueue("foo", {.not_before = In(3 * kPeriod)});
  const Time created = Queued("foo").created;
  EXPECT_TRUE(claim.Requeue({.delay = kPeriod, .is_floor = true}).ok());
  EXPECT_EQ(Queued("foo").created, created);
  MustEnqueue("foo");
  EXPECT_THAT(Ready(), IsEmpty());
  clock_.Advance(kPeriod);
  EXPECT_THAT(Ready(), ElementsAre("foo"));
}

TEST_F(QueueTest, PrioritiesOfOtherWritersAreComparedAsNumbers) {
  const std::vector<std::pair<std::string, std::string>> stored = {
      {"unpadded", "50"}, {"malformed", "abc"}, {"padded", "00001000"}};
  for (const auto& [key, priority] : stored) {
    ASSERT_TRUE(bucket_.Create("queued/" + key, {{"priority", priority}}).ok());
  }
  EXPECT_THAT(Ready(), ElementsAre("padded", "unpadded", "malformed"));
}

TEST_F(QueueTest, CompletionSucceedsThoughTheDeadLetterStays) {
  MustEnqueue("foo");
  ASSERT_TRUE(bucket_.Create("dead-letter/foo", {}).ok());
  Claim claim = MustStart("foo");
  store_.Pass(StoreCall::kDelete);
  store_.Fail(StoreCall::kDelete, Unavailable("503"));
  EXPECT_TRUE(claim.Complete().ok());
  EXPECT_THAT(Names(), ElementsAre("dead-letter/foo"));
}

TEST_F(QueueTest, DeadLetterKeepsAttemptsUntilTheKeySucceeds) {
  MustEnqueue("foo", {.priority = 3});
  EXPECT_TRUE(MustStart("foo").DeadLetter().ok());
  EXPECT_THAT(Names(), ElementsAre("dead-letter/foo"));
  const Object dead = *bucket_.Get("dead-letter/foo");
  EXPECT_EQ(AttemptsOf(dead.metadata), 1);
  EXPECT_EQ(LeaseOf(dead.metadata), std::nullopt);
  EXPECT_EQ(FailedTimeOf(dead), absl::FromUnixSeconds(absl::ToUnixSeconds(clock_.Now())));

  EXPECT_TRUE(*queue_->Revive("foo"));
  EXPECT_FALSE(*queue_->Revive("foo"));  // it is queued
  Claim claim = MustStart("foo");
  EXPECT_EQ(claim.priority(), 3);
  EXPECT_EQ(claim.attempts(), 1);
  EXPECT_FALSE(*queue_->Revive("foo"));  // it runs
  EXPECT_TRUE(claim.Complete().ok());
  EXPECT_THAT(Names(), IsEmpty());
  EXPECT_TRUE(absl::IsNotFound(queue_->Revive("foo").status()));
}

TEST_F(QueueTest, GetFindsEachState) {
  EXPECT_TRUE(absl::IsNotFound(queue_->Get("foo").status()));
  MustEnqueue("foo", {.priority = 100});
  EXPECT_EQ(queue_->Get("foo")->state, KeyState::kQueued);
  Claim claim = MustStart("foo");
  MustEnqueue("foo");
  EXPECT_EQ(queue_->Get("foo")->state, KeyState::kInProgress);
  EXPECT_TRUE(claim.DeadLetter().ok());
  EXPECT_EQ(queue_->Get("foo")->state, KeyState::kQueued);
  ASSERT_TRUE(bucket_.Delete("queued/foo", {}).ok());
  EXPECT_EQ(queue_->Get("foo")->state, KeyState::kDeadLetter);
}

TEST_F(QueueTest, FullDiskIsNotTakenForAConflict) {
  for (int i = 0; i < 20; ++i) store_.Fail(StoreCall::kCreate, ResourceExhausted("disk is full"));
  EXPECT_EQ(Message(queue_->Enqueue("foo")), "disk is full");
}

TEST_F(QueueTest, FullStoreIsNotRetried) {
  store_.Fail(StoreCall::kCreate, StoreFull("folder"));
  EXPECT_TRUE(IsStoreFull(queue_->Enqueue("foo")));
  EXPECT_EQ(store_.requests(), 1);
}

TEST_F(QueueTest, KeysThatOnlyTheGoQueueAcceptsCanBeReadAndRevived) {
  for (const std::string& key : {std::string("a\tb"), std::string(1012, 'x'), std::string()}) {
    EXPECT_TRUE(absl::IsInvalidArgument(queue_->Enqueue(key)));
    ASSERT_TRUE(bucket_.Create("dead-letter/" + key, {{"priority", "00000007"}}).ok());
    const StatusOr<KeyInfo> dead = queue_->Get(key);
    ASSERT_TRUE(dead.ok()) << dead.status();
    EXPECT_EQ(dead->state, KeyState::kDeadLetter);
    EXPECT_TRUE(queue_->Revive(key).value_or(false));
    EXPECT_EQ(PriorityOf(Queued(key).metadata), 7);
    EXPECT_TRUE(MustStart(key).Complete().ok());
  }
  EXPECT_TRUE(Names().empty());
  const std::string longest(1017, 'x');  // fits queued/ only
  ASSERT_TRUE(bucket_.Create("queued/" + longest, {}).ok());
  EXPECT_TRUE(queue_->Get(longest).ok());
  EXPECT_TRUE(absl::IsNotFound(queue_->Get("c\td").status()));
  for (const std::string& key : {longest + "x", std::string("a\rb"), std::string("\xff")}) {
    EXPECT_TRUE(absl::IsInvalidArgument(queue_->Get(key).status()));
  }
}

TEST_F(QueueTest, NextKeysMayBeWhatTheGoQueueAccepts) {
  const std::vector<NewKey> keys = {
      {"a\tb"}, {std::string(1012, 'x')}, {std::string(1013, 'x')}, {""}};
  const std::vector<Status> results = queue_->EnqueueNextKeys(keys);
  EXPECT_TRUE(results[0].ok() && results[1].ok());
  EXPECT_TRUE(absl::IsInvalidArgument(results[2]) && absl::IsInvalidArgument(results[3]));
}

TEST_F(QueueTest, KeyClaimedLongAfterItBecameDueIsWarnedOf) {
  std::vector<ScheduledWaitWarning> warnings;
  queue_ = MakeQueue(
      {.tenant_of = [](std::string_view key) { return std::string(key.substr(0, key.find('/'))); },
       .scheduled_wait_warning_threshold = absl::Minutes(30),
       .on_scheduled_wait_warning = [&](const auto& warning) { warnings.push_back(warning); }});
  const Time due = clock_.Now() + absl::Hours(1);
  MustEnqueue("acme/late", {.not_before = due});
  MustEnqueue("acme/in-time", {.not_before = due + absl::Seconds(1)});
  clock_.Advance(due + absl::Minutes(30) - clock_.Now());
  const Object late = Queued("acme/late");
  MustStart("acme/late");
  EXPECT_FALSE(queue_->Start(late).ok());  // a lost claim causes no warning
  MustStart("acme/in-time");
  MustEnqueue("acme/new", {.not_before = due});  // cannot be due before it exists
  MustStart("acme/new");
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_EQ(warnings[0].wait, absl::Minutes(30));
  EXPECT_EQ(warnings[0].threshold, absl::Minutes(30));
  EXPECT_EQ(warnings[0].tenant, "acme");
  const auto without_callback = WorkQueue::Make(
      {.store = &store_, .clock = &clock_, .random = &random_, .metrics = &metrics_, .pause = {}},
      {.scheduled_wait_warning_threshold = absl::Minutes(1)});
  EXPECT_TRUE(absl::IsInvalidArgument(without_callback.status()));
}

TEST_F(QueueTest, KeysAboveTheAttemptsThresholdHaveASeriesUntilTheyAreGone) {
  const auto attempts_of = [&](const char* name) {
    return metrics_.Value("workqueue_task_max_attempts", {{"task_id", name}});
  };
  for (const auto& [name, attempts] : {std::pair{"queued/at", "20"},
                                       {"queued/above", "21"},
                                       {"in-progress/running", "30"},
                                       {"dead-letter/dead", "99"}}) {
    ASSERT_TRUE(bucket_.Create(name, {{"attempts", attempts}}).ok());
  }
  ASSERT_TRUE(queue_->Enumerate(1).ok());
  EXPECT_EQ(attempts_of("queued/above"), 21);
  EXPECT_EQ(attempts_of("in-progress/running"), 30);
  EXPECT_EQ(attempts_of("queued/at") + attempts_of("dead-letter/dead"), 0);
  ASSERT_TRUE(bucket_.Delete("queued/above", {}).ok());
  ASSERT_TRUE(MakeQueue({.task_attempts_threshold = 19})->Enumerate(1).ok());
  EXPECT_EQ(attempts_of("queued/at"), 20);
  EXPECT_EQ(metrics_.Text().find("queued/above"), std::string::npos);
  EXPECT_NE(metrics_.Text().find("task_id=\"placeholder\"} 0\n"), std::string::npos);
}

TEST_F(QueueTest, OutageIsNotTakenForAMissingKey) {
  MustEnqueue("foo");
  store_.Fail(StoreCall::kGet, Unavailable("503"));
  EXPECT_TRUE(absl::IsUnavailable(queue_->Get("foo").status()));
}

TEST_F(QueueTest, DepthCountsDelayedKeysUpToTheLimit) {
  MustEnqueue("a");
  MustEnqueue("b");
  MustEnqueue("c", {.not_before = In(kPeriod)});
  Claim running = MustStart("a");
  MustEnqueue("a");
  EXPECT_EQ(*queue_->QueuedDepth(10), 3u);
  EXPECT_EQ(*queue_->QueuedDepth(2), 2u);
  store_.Fail(StoreCall::kList, Unavailable("503"));
  EXPECT_FALSE(queue_->QueuedDepth(10).ok());
  const Status none = queue_->QueuedDepth(0).status();
  EXPECT_EQ(Message(none), "limit must be at least 1, got 0");
  EXPECT_EQ(metrics_.Value("workqueue_queued_depth_errors_total"), 2);
}

TEST_F(QueueTest, DepthReadsOnePageForEachThousandKeys) {
  constexpr int kKeys = 3000;
  std::vector<NewKey> keys;
  keys.reserve(kKeys);
  for (int i = 0; i < kKeys; ++i) keys.push_back({std::to_string(i)});
  for (const Status& status : queue_->EnqueueAll(keys)) ASSERT_TRUE(status.ok());
  store_.ResetCounts();
  EXPECT_EQ(*queue_->QueuedDepth(2500), 2500u);
  EXPECT_EQ(store_.count(StoreCall::kList), 3);
}

TEST_F(QueueTest, FailedListingKeepsTheGauges) {
  MustEnqueue("a");
  MustEnqueue("b", {.not_before = In(kPeriod)});
  EXPECT_TRUE(queue_->Enumerate(1).ok());
  EXPECT_EQ(metrics_.Value("workqueue_queued_keys"), 1);
  EXPECT_EQ(metrics_.Value("workqueue_notbefore_keys"), 1);
  MustEnqueue("c");
  store_.Pass(StoreCall::kList);
  store_.Pass(StoreCall::kList);
  store_.Fail(StoreCall::kList, Unavailable("503"));
  EXPECT_FALSE(queue_->Enumerate(1).ok());
  EXPECT_EQ(metrics_.Value("workqueue_queued_keys"), 1);
  EXPECT_EQ(metrics_.Value("workqueue_enumerate_latency_seconds"), 2);
}

TEST_F(QueueTest, OwnerWithoutKeysLeavesTheGauge) {
  const auto owned = MakeQueue({.identity = "a"});
  MustEnqueue("foo");
  StatusOr<Claim> claim = owned->Start(Queued("foo"));
  ASSERT_TRUE(claim.ok());
  EXPECT_TRUE(queue_->Enumerate(1).ok());
  EXPECT_EQ(metrics_.Value("workqueue_in_progress_keys_by_owner", {{"owner", "a"}}), 1);
  EXPECT_TRUE(claim->Complete().ok());
  EXPECT_TRUE(queue_->Enumerate(1).ok());
  EXPECT_EQ(metrics_.Text().find("owner=\"a\""), std::string::npos);
}

TEST_F(QueueTest, ManyKeysOfOneTenantDoNotHideAnothers) {
  queue_ = MakeQueue({.tenant_of = [](std::string_view key) {
    return std::string(key.substr(0, key.find('/')));
  }});
  for (int i = 0; i < 1000; ++i) MustEnqueue(fmt::format("large/{}", i));
  MustEnqueue("small/0");
  EXPECT_THAT(Ready(), ElementsAre("large/0", "small/0", "large/1", "large/2", "large/3"));
  const Claim running = MustStart("large/0");
  EXPECT_THAT(Ready().front(), "small/0");
  EXPECT_EQ(metrics_.Value("workqueue_queued_keys_by_tenant",
                           {{"tenant", "large"}, {"overflow", "false"}}),
            999);
}

TEST_F(QueueTest, LeaseMustLastLongerThanItsRounding) {
  const auto queue = WorkQueue::Make(
      {.store = &store_, .clock = &clock_, .random = &random_, .metrics = &metrics_, .pause = {}},
      {.lease = absl::Seconds(2)});
  EXPECT_TRUE(absl::IsInvalidArgument(queue.status()));
}

}  // namespace
}  // namespace sluice::workqueue
