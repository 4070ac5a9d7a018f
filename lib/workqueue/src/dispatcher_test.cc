// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/dispatcher.h"

#include <algorithm>
#include <atomic>
#include <thread>

#include "env/sleep.h"
#include "key_backoff.h"
#include "sluice/env/system.h"
#include "sluice/workqueue/sharded_store.h"
#include "testing/dispatcher_test_base.h"

namespace sluice::workqueue {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::Field;
using testing::Ge;
using testing::IsEmpty;
using testing::Le;

using DispatcherTest = DispatcherTestBase;

TEST_F(DispatcherTest, KeysRunByPriorityAndAge) {
  MustEnqueue("old");
  MustEnqueue("new");
  MustEnqueue("urgent", {.priority = 5});
  EXPECT_THAT(RunAll(*MakeDispatcher()), ElementsAre("urgent", "old", "new"));
  EXPECT_EQ(runs_[0].priority, 5);
  EXPECT_EQ(runs_[0].attempt, 1);
  EXPECT_EQ(runs_[0].attempts_max, kAttemptsMax);
  EXPECT_GT(runs_[0].fencing_token, 0);
  EXPECT_THAT(Names(), IsEmpty());
}

TEST_F(DispatcherTest, AnExceptionIsAFailedRun) {
  MustEnqueue("a");
  handler_ = [](const workqueue::Run&) -> Outcome { throw std::runtime_error("no luck"); };
  EXPECT_THAT(RunAll(*MakeDispatcher()), ElementsAre("a"));
  EXPECT_EQ(failures_.size(), 1u);
  EXPECT_GT(Delay("a"), absl::ZeroDuration());
}

TEST_F(DispatcherTest, IdleWorkerTakesTheBestKeyOfAPageAndNotTheFirst) {
  EnqueueMany(0, 900);
  MustEnqueue("urgent", {.priority = 1});  // last in the page
  const auto dispatcher = MakeDispatcher();
  std::atomic<bool> is_idle = false;
  std::jthread worker([&] {
    while (!dispatcher->RunNext({})) is_idle = true;
  });
  while (!is_idle) std::this_thread::yield();
  EXPECT_TRUE(dispatcher->ReadPage().ok());
  worker.join();
  EXPECT_THAT(runs_, ElementsAre(Field(&workqueue::Run::key, "urgent")));
}

TEST_F(DispatcherTest, FirstRunWaitsForTheFirstPage) {
  ASSERT_TRUE(MakeQueue({.leaves_hints = true})->Enqueue("hinted", {.priority = 1}).ok());
  MustEnqueue("urgent", {.priority = 5});
  constexpr int kListingsOfAPass = 3;
  for (int i = 0; i < kListingsOfAPass; ++i) store_.Pass(StoreCall::kList);
  store_.Before(StoreCall::kList, [] { env::SleepFor(absl::Milliseconds(50)); });  // a slow store
  MakeDispatcher({.concurrency = 1, .runs_max = 1})->Run({});
  EXPECT_THAT(runs_, ElementsAre(Field(&workqueue::Run::key, "urgent")));
}

TEST_F(DispatcherTest, PassCostsTheSameForEachBacklog) {
  int queued = 0;
  for (const int keys : {100, 10'000, 100'000}) {
    EnqueueMany(queued, keys);
    queued = keys;
    const auto dispatcher = MakeDispatcher();
    store_.ResetCounts();
    EXPECT_TRUE(dispatcher->Pass().ok());
    EXPECT_THAT(store_.listed(), ElementsAre("in-progress/", "hints/", "dead-letter/")) << keys;
    EXPECT_EQ(store_.requests(), 0) << keys;

    // The first key of a new dispatcher: one more listing, and the claim and the completion.
    EXPECT_TRUE(dispatcher->ReadPage().ok());
    EXPECT_TRUE(dispatcher->RunNext({}));
    EXPECT_EQ(store_.count(StoreCall::kList), 4) << keys;
    EXPECT_EQ(store_.requests(), 3) << keys;
  }
}

TEST_F(DispatcherTest, HintMakesAnUrgentKeyNextInALargeQueue) {
  EnqueueMany(0, 5000);
  const auto dispatcher = MakeDispatcher();
  ASSERT_TRUE(dispatcher->Pass().ok());
  ASSERT_TRUE(dispatcher->ReadPage().ok());
  const auto producer = MakeQueue({.leaves_hints = true});
  ASSERT_TRUE(producer->Enqueue("urgent #1", {.priority = 1}).ok());
  ASSERT_TRUE(dispatcher->Pass().ok());
  ASSERT_TRUE(dispatcher->RunNext({}));
  EXPECT_EQ(runs_.back().key, "urgent #1");
}

TEST_F(DispatcherTest, ManyHintsAreOneRequest) {
  const auto producer = MakeQueue({.leaves_hints = true});
  constexpr int kKeys = 100;
  store_.ResetCounts();
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_TRUE(producer->Enqueue(std::to_string(i), {.priority = 1}).ok());
  }
  producer->FlushHints();
  EXPECT_LE(store_.requests(), kKeys + 4);
}

TEST_F(DispatcherTest, UrgentKeyWithoutAHintIsFoundInTheSameRound) {
  EnqueueMany(0, 5000);
  const auto dispatcher = MakeDispatcher();
  ASSERT_TRUE(dispatcher->ReadPage().ok());
  MustEnqueue("urgent", {.priority = 1});
  for (int page = 2; page <= 6; ++page) ASSERT_TRUE(dispatcher->ReadPage().ok());
  ASSERT_TRUE(dispatcher->RunNext({}));
  EXPECT_EQ(runs_.back().key, "urgent");
}

TEST_F(DispatcherTest, NewDispatcherBeginsWithTheBestKeysOfTheLast) {
  EnqueueMany(0, 5000);
  MustEnqueue("urgent", {.priority = 1});
  const auto first = MakeDispatcher();
  for (int page = 1; page <= 6; ++page) ASSERT_TRUE(first->ReadPage().ok());
  ASSERT_TRUE(first->Pass().ok());
  const auto second = MakeDispatcher();
  ASSERT_TRUE(second->Pass().ok());
  ASSERT_TRUE(second->RunNext({}));
  EXPECT_EQ(runs_.back().key, "urgent");
  ASSERT_TRUE(second->RunNext({}));
  EXPECT_EQ(runs_.back().key, "key-000000");
}

TEST_F(DispatcherTest, LostClaimContinuesWithTheNextKey) {
  for (const char* key : {"a", "b", "c"}) MustEnqueue(key);
  const auto dispatcher = MakeDispatcher();
  ASSERT_TRUE(dispatcher->ReadPage().ok());
  const auto other = MakeQueue();
  const StatusOr<Claim> running = other->Start(Queued("a"));
  MustEnqueue("b", {.priority = 7});  // the listed version is no longer true
  ASSERT_TRUE(dispatcher->RunNext({}));
  EXPECT_THAT(runs_.back().key, "b");
  EXPECT_EQ(runs_.back().priority, 7);
  EXPECT_THAT(errors_, IsEmpty());
}

TEST_F(DispatcherTest, KeyQueuedWhileItRunsRunsAfterThatRun) {
  MustEnqueue("a");
  const auto dispatcher = MakeDispatcher();
  bool is_first = true;
  handler_ = [&](const workqueue::Run&) {
    if (std::exchange(is_first, false)) {
      EXPECT_TRUE(queue_->Enqueue("a").ok());
      EXPECT_TRUE(dispatcher->ReadPage().ok());
      EXPECT_FALSE(dispatcher->RunNext({}));  // no request for it, either
    }
    return Outcome::Done();
  };
  EXPECT_THAT(RunAll(*dispatcher), ElementsAre("a", "a"));
  EXPECT_EQ(metrics_.Value("workqueue_lost_start_races_total"), 0);
}

TEST_F(DispatcherTest, KeyOfAnEndedProcessRunsAgainAfterItsLease) {
  MustEnqueue("a");
  {
    const Claim killed = MustStart("a");
  }
  EXPECT_THAT(RunAll(*MakeDispatcher()), IsEmpty());
  clock_.Advance(kLease + absl::Seconds(10));
  EXPECT_THAT(RunAll(*MakeDispatcher()), ElementsAre("a"));
  EXPECT_EQ(runs_.back().attempt, 2);
}

TEST_F(DispatcherTest, KeyThatEndsItsProcessBecomesADeadLetterAtTheLimit) {
  MustEnqueue("a");
  for (int attempt = 1; attempt <= kAttemptsMax; ++attempt) {
    {
      const Claim killed = MustStart("a");
    }
    clock_.Advance(kLease + absl::Seconds(10));
    EXPECT_TRUE(MakeDispatcher()->Pass().ok());
  }
  EXPECT_THAT(Names(), ElementsAre("dead-letter/a"));
  ASSERT_EQ(failures_.size(), 1u);
  EXPECT_EQ(failures_[0].action, FailureEvent::Action::kDeadLettered);
  EXPECT_EQ(failures_[0].attempts, kAttemptsMax);
}

TEST_F(DispatcherTest, FailedKeyWaitsLongerEachTimeUntilItIsADeadLetter) {
  MustEnqueue("a");
  RunOnce(Outcome::Failed("one"));
  EXPECT_THAT(Delay("a"), AllOf(Ge(absl::Seconds(29)), Le(absl::Seconds(45))));
  clock_.Advance(absl::Seconds(45));
  RunOnce(Outcome::Failed("two"));
  EXPECT_THAT(Delay("a"), AllOf(Ge(absl::Seconds(59)), Le(absl::Seconds(90))));
  clock_.Advance(absl::Seconds(90));
  RunOnce(Outcome::Dropped("three"));  // the limit comes first
  EXPECT_THAT(Names(), ElementsAre("dead-letter/a"));
  ASSERT_EQ(failures_.size(), 3u);
  EXPECT_EQ(failures_[1].error, "two");
  EXPECT_EQ(failures_[1].action, FailureEvent::Action::kRequeued);
  EXPECT_EQ(failures_[2].action, FailureEvent::Action::kDeadLettered);
}

TEST_F(DispatcherTest, BackoffDoublesUpToItsLimit) {
  const std::vector<int> seconds = {30, 30, 60, 120, 240, 480, 600, 600};
  for (std::size_t attempts = 0; attempts < seconds.size(); ++attempts) {
    EXPECT_EQ(FailureBackoff({}).Delay(static_cast<std::int64_t>(attempts)),
              absl::Seconds(seconds[attempts]));
  }
  EXPECT_EQ(FailureBackoff({}).Delay(1'000'000), absl::Minutes(10));
}

TEST_F(DispatcherTest, DroppedAndDeadLetteredKeysDoNotRunAgain) {
  MustEnqueue("a");
  RunOnce(Outcome::Dropped("bad key"));
  EXPECT_THAT(Names(), IsEmpty());
  EXPECT_EQ(failures_.back().action, FailureEvent::Action::kDropped);
  MustEnqueue("a");
  RunOnce(Outcome::DeadLetter("look at it"));
  EXPECT_THAT(Names(), ElementsAre("dead-letter/a"));
  EXPECT_EQ(failures_.back().error, "look at it");
}

TEST_F(DispatcherTest, KeyForLaterIsNotAFailure) {
  MustEnqueue("a", {.priority = 3});
  RunOnce(Outcome::Later(absl::Hours(3)));
  EXPECT_THAT(Delay("a"), AllOf(Ge(absl::Hours(3) - absl::Seconds(1)), Le(absl::Hours(3))));
  EXPECT_EQ(AttemptsOf(Queued("a").metadata), 0);
  EXPECT_EQ(PriorityOf(Queued("a").metadata), 3);
  EXPECT_THAT(failures_, IsEmpty());
  clock_.Advance(absl::Hours(3));
  Outcome floor = Outcome::Later(absl::Hours(3));
  floor.is_floor = true;
  RunOnce(floor);
  EXPECT_LE(Delay("a"), absl::Hours(1));
  EXPECT_TRUE(HasFloor(Queued("a").metadata));
}

TEST_F(DispatcherTest, NextKeysAreQueuedBeforeTheKeyIsComplete) {
  MustEnqueue("a");
  Outcome outcome;
  outcome.next_keys = {{"b", {.priority = 2}}, {"a"}};
  RunOnce(outcome);
  EXPECT_THAT(Names(), ElementsAre("queued/a", "queued/b"));
  ASSERT_TRUE(bucket_.Delete("queued/b", {}).ok());
  outcome.next_keys = {{"c"}, {"bad\n"}};
  RunOnce(outcome);
  EXPECT_THAT(Names(), ElementsAre("queued/a", "queued/c"));
  EXPECT_EQ(failures_.back().action, FailureEvent::Action::kRequeued);
}

TEST_F(DispatcherTest, InterruptedRunCostsNoAttempt) {
  MustEnqueue("a");
  const auto dispatcher = MakeDispatcher();
  ASSERT_TRUE(dispatcher->ReadPage().ok());
  std::stop_source stop;
  handler_ = [&](const workqueue::Run& run) {
    EXPECT_FALSE(run.stop.stop_requested());
    stop.request_stop();
    EXPECT_TRUE(run.stop.stop_requested());
    EXPECT_FALSE(run.lost.stop_requested());
    return Outcome::Failed("interrupted");
  };
  EXPECT_TRUE(dispatcher->RunNext(stop.get_token()));
  EXPECT_EQ(AttemptsOf(Queued("a").metadata), 0);
  EXPECT_THAT(Delay("a"), AllOf(Ge(absl::Seconds(14)), Le(absl::Seconds(45))));
  EXPECT_FALSE(dispatcher->RunNext(stop.get_token()));
}

TEST_F(DispatcherTest, FailureThatTheShutdownDidNotCauseCounts) {
  MustEnqueue("a");
  const auto dispatcher = MakeDispatcher();
  ASSERT_TRUE(dispatcher->ReadPage().ok());
  std::stop_source stop;
  handler_ = [&](const workqueue::Run&) {
    stop.request_stop();
    Outcome outcome = Outcome::Failed("timed out");
    outcome.is_unrelated_to_stop = true;
    return outcome;
  };
  EXPECT_TRUE(dispatcher->RunNext(stop.get_token()));
  EXPECT_EQ(AttemptsOf(Queued("a").metadata), 1);
  EXPECT_GE(Delay("a"), absl::Seconds(29));
}

TEST_F(DispatcherTest, KeyWhoseClaimTookItsLeaseDoesNotRun) {
  MustEnqueue("a");
  store_.Before(StoreCall::kDelete, [&] { clock_.Advance(kLease - absl::Seconds(2)); });
  EXPECT_THAT(RunAll(*MakeDispatcher()), IsEmpty());
  EXPECT_EQ(AttemptsOf(Queued("a").metadata), 0);
  ASSERT_EQ(failures_.size(), 1U);
  EXPECT_EQ(failures_[0].action, FailureEvent::Action::kLost);
}

TEST_F(DispatcherTest, ExpiredLeaseIsReportedBeforeTheStoreIsCalledAgain) {
  MustEnqueue("a");
  handler_ = [&](const workqueue::Run& run) {
    store_.Fail(StoreCall::kPatch, Unavailable("503"));
    clock_.Advance(kLease - absl::Seconds(10));
    queue_->RefreshLeases();
    EXPECT_TRUE(run.lost.stop_requested());
    store_.Before(StoreCall::kCopy, [&] { EXPECT_EQ(errors_.size(), 1U); });
    return Outcome::Failed("stopped");
  };
  RunAll(*MakeDispatcher());
  ASSERT_EQ(errors_.size(), 1U);
  EXPECT_THAT(std::string(Message(errors_[0])), testing::StartsWith("key a: lease lost"));
}

TEST_F(DispatcherTest, TakenKeyIsReportedEvenIfItsRunSucceeds) {
  MustEnqueue("a");
  handler_ = [&](const workqueue::Run&) {
    EXPECT_TRUE(queue_->Requeue(Held("a")).ok());
    clock_.Advance(kLease / 2);
    queue_->RefreshLeases();
    return Outcome::Done();
  };
  RunAll(*MakeDispatcher());
  ASSERT_EQ(errors_.size(), 1U);
  EXPECT_TRUE(absl::IsAborted(errors_[0]));
}

TEST_F(DispatcherTest, SilentStoreIsReportedWhileTheCallHangs) {
  std::stop_source reported;
  store_.Before(StoreCall::kList, [&] {
    clock_.Advance(absl::Seconds(10));
    env::SleepFor(absl::Seconds(20), reported.get_token());
    EXPECT_FALSE(reported.request_stop());
  });
  const auto on_error = [&](const Status& error) {
    EXPECT_THAT(std::string(Message(error)), testing::HasSubstr("has not responded"));
    reported.request_stop();
  };
  Dispatcher(queue_.get(), handler_, {.pass_interval = absl::Milliseconds(1), .on_error = on_error})
      .Run(reported.get_token());
}

TEST_F(DispatcherTest, SettlementIsRetriedWhileTheStoreIsDown) {
  MustEnqueue("a");
  const auto dispatcher = MakeDispatcher();
  handler_ = [&](const workqueue::Run&) {
    for (int i = 0; i < 3; ++i) store_.Fail(StoreCall::kDelete, Unavailable("503"));
    return Outcome::Done();
  };
  EXPECT_THAT(RunAll(*dispatcher), ElementsAre("a"));
  EXPECT_THAT(Names(), IsEmpty());
  EXPECT_THAT(errors_, IsEmpty());
}

TEST_F(DispatcherTest, DeadLetterOfAKeyThatSucceededIsDeleted) {
  MustEnqueue("known");
  ASSERT_TRUE(MustStart("known").DeadLetter().ok());
  const auto dispatcher = MakeDispatcher();
  ASSERT_TRUE(dispatcher->Pass().ok());
  MustEnqueue("late");
  ASSERT_TRUE(MustStart("late").DeadLetter().ok());  // the dispatcher does not know it
  MustEnqueue("known");
  MustEnqueue("late");
  ASSERT_TRUE(dispatcher->ReadPage().ok());
  ASSERT_TRUE(dispatcher->RunNext({}) && dispatcher->RunNext({}));
  EXPECT_THAT(Names(), ElementsAre("dead-letter/late"));
  clock_.Advance(absl::Seconds(1));
  ASSERT_TRUE(dispatcher->Pass().ok());
  EXPECT_THAT(Names(), IsEmpty());
}

TEST_F(DispatcherTest, TotalConcurrencyCountsOtherProcesses) {
  for (const char* key : {"a", "b", "c"}) MustEnqueue(key);
  Claim running = MustStart("a");
  const auto dispatcher = MakeDispatcher({.total_concurrency = 1});
  EXPECT_THAT(RunAll(*dispatcher), IsEmpty());
  ASSERT_TRUE(running.Complete().ok());
  EXPECT_THAT(RunAll(*dispatcher), ElementsAre("b", "c"));
}

TEST_F(DispatcherTest, DelayedBacklogIsNotReadAgainAndAgain) {
  constexpr int kKeys = 3000;
  std::vector<NewKey> keys;
  keys.reserve(kKeys);
  const Time later = clock_.Now() + absl::Hours(1);
  for (int i = 0; i < kKeys; ++i) keys.push_back({std::to_string(i), {.not_before = later}});
  for (const Status& status : queue_->EnqueueAll(keys)) ASSERT_TRUE(status.ok());
  const auto dispatcher =
      MakeDispatcher({.pass_interval = absl::Milliseconds(100), .shortlist_capacity = 100});
  std::stop_source stop;
  int passes = 0;
  store_.ResetCounts();
  std::jthread running([&] { dispatcher->Run(stop.get_token()); });
  while (passes < 3) {  // each pass lists in-progress/ once
    env::SleepFor(absl::Milliseconds(1));
    passes = static_cast<int>(std::ranges::count(store_.listed(), "in-progress/"));
    clock_.Advance(absl::Milliseconds(10));
  }
  stop.request_stop();
  running.join();
  EXPECT_LE(std::ranges::count(store_.listed(), "queued/"), 3 + 2 * passes);
}

TEST(DispatcherRun, IdleDispatcherSendsLessThanOneRequestPerIntervalAndStillFindsKeys) {
  constexpr Duration kInterval = absl::Milliseconds(5);
  constexpr int kRequestsOfTheStart = 4;
  const env::SystemClock clock;
  for (const int shard_count : {1, 3}) {
    MemoryStore bucket(&clock);
    std::vector<std::unique_ptr<ObjectStore>> shards;
    std::vector<ScriptedStore*> counters;
    for (int i = 0; i < shard_count; ++i) {
      // Only the requests matter, so the shards may share their objects.
      auto shard = std::make_unique<ScriptedStore>(&bucket);
      counters.push_back(shard.get());
      shards.push_back(std::move(shard));
    }
    const auto requests = [&] {
      int sum = 0;
      for (ScriptedStore* shard : counters)
        sum += shard->count(StoreCall::kList) + shard->requests();
      return sum;
    };
    ShardedStore store(std::move(shards));
    SeededRandom random;
    Metrics metrics({});
    const auto queue = *WorkQueue::Make(
        {.store = &store, .clock = &clock, .random = &random, .metrics = &metrics}, {});
    Dispatcher dispatcher(queue.get(), [](const workqueue::Run&) { return Outcome::Done(); },
                          {.runs_max = 2, .pass_interval = kInterval});
    const Duration begin = clock.Read().passed;
    std::jthread running([&] { dispatcher.Run({}); });
    while (requests() < 60 + kRequestsOfTheStart * shard_count) env::SleepFor(kInterval);
    EXPECT_GE(clock.Read().passed - begin, 60 * kInterval);
    EXPECT_TRUE(bucket.Create("queued/new", {}).ok());
    EXPECT_TRUE(bucket.Create("in-progress/orphan", {}).ok());
    running.join();  // after both ran
    EXPECT_THAT(bucket.List({})->objects, IsEmpty());
  }
}

TEST(DispatcherRun, RunsAllKeysWithLimitedConcurrency) {
  constexpr int kKeys = 300;
  constexpr std::size_t kConcurrency = 4;
  const env::SystemClock clock;
  MemoryStore store(&clock);
  SeededRandom random;
  Metrics metrics({});
  const auto queue = *WorkQueue::Make(
      {.store = &store, .clock = &clock, .random = &random, .metrics = &metrics}, {});
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(queue->Enqueue(std::to_string(i)).ok());
  std::atomic<std::size_t> running = 0;
  std::atomic<std::size_t> running_max = 0;
  std::atomic<int> runs = 0;
  Dispatcher dispatcher(queue.get(),
                        [&](const workqueue::Run&) {
                          const std::size_t now = ++running;
                          std::size_t before = running_max;
                          while (before < now && !running_max.compare_exchange_weak(before, now)) {
                          }
                          ++runs;
                          --running;
                          return Outcome::Done();
                        },
                        {.concurrency = kConcurrency, .runs_max = kKeys, .shortlist_capacity = 50});
  dispatcher.Run({});
  EXPECT_EQ(runs, kKeys);
  EXPECT_LE(running_max, kConcurrency);
  EXPECT_TRUE(store.List({.prefix = "queued/"})->objects.empty());
  EXPECT_TRUE(store.List({.prefix = "in-progress/"})->objects.empty());
}

}  // namespace
}  // namespace sluice::workqueue
