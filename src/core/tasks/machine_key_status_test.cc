// SPDX-License-Identifier: Apache-2.0
//
// What `explain` reports about the keys of a queue, in each state that holds a key back.

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

namespace sluice::core::machine_key_status_test {
namespace {

using testing::TaskWithKey;
using testing::WithFlowControl;
using Reason = Wait::Reason;

class KeyFigures : public ::testing::Test {
 protected:
  void Configure(std::string_view settings, const QueuePatch& patch = {}) {
    ASSERT_TRUE(h_.UpdateQueue("q", WithFlowControl(settings, patch)).ok());
  }
  /// Returns the id of the last task.
  std::string Add(const NewTask& task, int count = 1) {
    std::string id;
    for (int i = 0; i < count; ++i) id = h_.CreateTask("q", task)->body->task_id;
    h_.Settle();
    return id;
  }
  void RespondLast(int status, Duration retry_after = absl::ZeroDuration()) {
    h_.Finish(h_.open().back().id, {.http_status = status, .retry_after = retry_after});
    h_.Settle();
  }
  KeyStatus KeyOf(const std::string& task_id) { return h_.ExplainTask("q", task_id)->key.value(); }
  std::optional<Reason> ReasonOf(const std::string& task_id) {
    const std::optional<Wait> wait = KeyOf(task_id).wait;
    return wait ? std::optional(wait->reason) : std::nullopt;
  }
  QueueStats Stats() { return *h_.machine().Stats(testing::TestQueue("q"), h_.now()); }
  std::string Counts() {
    const KeyStats keys = Stats().keys;
    return fmt::format("{} keys, {} limited, {} throttled, {} held, {} stalled", keys.count,
                       keys.limited, keys.throttled, keys.held, keys.stalled);
  }

  testing::MachineHarness h_;
};

TEST(TroubledKeys, AreFoundWhetherOrNotTheyAreInMemory) {
  using enum KeyTrouble;
  using Found = std::vector<std::pair<KeyTrouble, std::string>>;
  for (const std::size_t cache_bytes : {std::size_t{0}, std::size_t{1} << 20}) {
    SCOPED_TRACE(cache_bytes);
    testing::MachineHarness h({.flow_cache_bytes = cache_bytes});
    const auto found = [&h] {
      h.Settle();
      return h.machine().Stats(testing::TestQueue("q"), h.now())->keys.some_troubled;
    };
    const auto attempt = [&h](const std::string& key, int status) {
      ASSERT_TRUE(h.CreateTask("q", TaskWithKey(key)).ok());
      h.Settle();
      h.Finish(h.open().back().id, {.http_status = status});
    };
    ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("on")).ok());
    attempt("healthy", 200);
    for (const char* key : {"paused", "paused-without-tasks"})
      ASSERT_TRUE(h.UpdateKey("q", key, {.is_paused = true}).ok());
    EXPECT_EQ(found(), Found());
    ASSERT_TRUE(h.CreateTask("q", TaskWithKey("paused")).ok());
    attempt("erring", 500);
    EXPECT_EQ(found(), (Found{{kErrors, "erring"}, {kPaused, "paused"}}));
    attempt("erring", 200);
    EXPECT_EQ(found(), (Found{{kPaused, "paused"}}));
    h.Restart();
    h.RunFor(absl::Seconds(1));  // the queue starts without a token, and so reads no key at first
    EXPECT_EQ(found(), (Found{{kPaused, "paused"}}));
    ASSERT_TRUE(h.PurgeQueue("q").ok());
    EXPECT_EQ(found(), Found());
  }
}

TEST_F(KeyFigures, AKeyAtItsRateIsLimitedButNotThrottled) {
  Configure("rate=1/s");
  const std::string waiting = Add(TaskWithKey("a"), 3);
  const std::string sent = Add(TaskWithKey("b"));
  const KeyStatus key = KeyOf(waiting);
  EXPECT_EQ(std::tie(key.key, key.task_count, key.in_flight), std::tuple("a", 3U, 1));
  EXPECT_EQ(key.effective_rate, 1);
  EXPECT_EQ(ReasonOf(waiting), Reason::kKeyRate);
  EXPECT_EQ(key.wait.value().until, h_.now() + absl::Seconds(1));
  EXPECT_EQ(ReasonOf(sent), std::nullopt);
  EXPECT_EQ(Counts(), "2 keys, 1 limited, 0 throttled, 0 held, 0 stalled");
  EXPECT_EQ(Stats().effective_rate, Stats().configured_rate);
}

TEST_F(KeyFigures, AKeyAtItsConcurrencyIsStalledOnlyOnceItsAttemptsAreOverdue) {
  Configure("concurrency=2");
  const std::string id = Add(TaskWithKey("a"), 3);
  EXPECT_EQ(ReasonOf(id), Reason::kKeyConcurrency);
  EXPECT_EQ(Counts(), "1 keys, 1 limited, 0 throttled, 0 held, 0 stalled");
  EXPECT_FALSE(Stats().is_stalled);
  h_.RunFor(absl::Minutes(5));
  EXPECT_EQ(KeyOf(id).in_flight_age, absl::Minutes(5));
  EXPECT_EQ(Counts(), "1 keys, 1 limited, 0 throttled, 0 held, 1 stalled");
  EXPECT_TRUE(Stats().is_stalled);
}

TEST_F(KeyFigures, AKeyThatHasASlotIsNotStalledByItsOldAttempts) {
  Configure("rate=1/h");
  Add(TaskWithKey("a"), 2);
  h_.RunFor(absl::Minutes(5));
  EXPECT_EQ(Counts(), "1 keys, 1 limited, 0 throttled, 0 held, 0 stalled");
}

TEST_F(KeyFigures, AnOrderedKeyIsBlockedOnlyByAFailingTaskWithOthersBehindIt) {
  Configure("ordered", {.min_backoff = absl::Minutes(1)});
  const std::string first = Add(TaskWithKey("a"));
  RespondLast(500);
  EXPECT_FALSE(KeyOf(first).block);
  EXPECT_EQ(ReasonOf(first), Reason::kScheduled);
  Add(TaskWithKey("a"));
  EXPECT_EQ(KeyOf(first).block.value().task_id, first);
  EXPECT_EQ(ReasonOf(first), Reason::kKeyOrder);
  const std::string healthy = Add(TaskWithKey("b"), 2);
  EXPECT_TRUE(KeyOf(healthy).is_ordered);
  EXPECT_FALSE(KeyOf(healthy).block);
  EXPECT_EQ(ReasonOf(healthy), Reason::kKeyOrder);
  EXPECT_EQ(Counts(), "2 keys, 2 limited, 0 throttled, 0 held, 0 stalled");
}

TEST_F(KeyFigures, AKeyCountsOnlyItsOwnAttemptsOfEndedTasks) {
  Configure("concurrency=2");
  const std::string deleted = Add(TaskWithKey("a"));
  const std::string waiting = Add(TaskWithKey("a"), 2);
  const std::string run_twice = Add(TaskWithKey("b"));
  const std::string of_other_key = Add(TaskWithKey("b"), 2);
  ASSERT_TRUE(h_.DeleteTask("q", deleted).ok());
  EXPECT_EQ(KeyOf(waiting).wait.value().attempts_of_ended_tasks, 1);
  EXPECT_EQ(KeyOf(of_other_key).wait.value().attempts_of_ended_tasks, 0);
  ASSERT_TRUE(h_.RunTask("q", run_twice).ok());
  EXPECT_EQ(KeyOf(of_other_key).in_flight, 3);
  EXPECT_EQ(KeyOf(of_other_key).wait.value().attempts_of_ended_tasks, 0);
  EXPECT_EQ(KeyOf(waiting).wait.value().attempts_of_ended_tasks, 1);
}

TEST_F(KeyFigures, AKeyThatWaitsForItsQueueCountsTheAttemptsOfOtherKeys) {
  Configure("on", {.max_concurrent_dispatches = 1});
  const std::string deleted = Add(TaskWithKey("a"));
  const std::string waiting = Add(TaskWithKey("b"));
  ASSERT_TRUE(h_.DeleteTask("q", deleted).ok());
  EXPECT_EQ(ReasonOf(waiting), Reason::kConcurrency);
  EXPECT_EQ(KeyOf(waiting).wait.value().attempts_of_ended_tasks, 1);
}

TEST_F(KeyFigures, AKeyThatIsHeldCountsTheAttemptsOfPurgedTasks) {
  Configure("on", {.max_concurrent_dispatches = 20});
  Add(TaskWithKey("a"), 30);
  h_.RunFor(absl::Minutes(1));
  ASSERT_TRUE(h_.PurgeQueue("q").ok());
  const Wait wait = KeyOf(Add(TaskWithKey("a"))).wait.value();
  EXPECT_EQ(wait.reason, Reason::kKeyUnresponsive);
  EXPECT_GT(wait.attempts_of_ended_tasks, 0);
  EXPECT_EQ(wait.attempts_of_ended_tasks, std::ssize(h_.open()));
}

TEST_F(KeyFigures, AKeyThatHangsIsHeldOutOfTheReserve) {
  Configure("on", {.max_concurrent_dispatches = 20});
  const std::string id = Add(TaskWithKey("a"), 30);
  h_.RunFor(absl::Minutes(1));
  EXPECT_EQ(ReasonOf(id), Reason::kKeyUnresponsive);
  EXPECT_EQ(Counts(), "1 keys, 1 limited, 0 throttled, 1 held, 1 stalled");
}

TEST_F(KeyFigures, AKeyThatWaitsForItsTimeOrItsTurnIsNotLimited) {
  Configure("on", {.max_dispatches_per_second = 1, .max_burst_size = 1});
  NewTask later = TaskWithKey("a");
  later.schedule_time = h_.now() + absl::Hours(1);
  const std::string scheduled = Add(later);
  EXPECT_EQ(ReasonOf(scheduled), Reason::kScheduled);
  EXPECT_EQ(KeyOf(scheduled).wait.value().until, later.schedule_time);
  EXPECT_EQ(Stats().next_schedule_time, later.schedule_time);
  EXPECT_EQ(ReasonOf(Add(TaskWithKey("b"), 2)), Reason::kTurn);
  EXPECT_EQ(Stats().next_schedule_time, h_.now());
  EXPECT_EQ(Counts(), "2 keys, 0 limited, 0 throttled, 0 held, 0 stalled");
}

TEST_F(KeyFigures, APausedKeyHasNoRateAndAStoppedQueueIsTheMainReason) {
  Configure("on");
  const std::string sent = Add(TaskWithKey("b"));
  ASSERT_TRUE(h_.UpdateKey("q", "a", {.is_paused = true}).ok());
  const std::string id = Add(TaskWithKey("a"));
  EXPECT_EQ(KeyOf(id).effective_rate, 0);
  EXPECT_EQ(ReasonOf(id), Reason::kKeyPaused);
  EXPECT_EQ(h_.ExplainTask("q", id)->waits.at(0).reason, Reason::kKeyPaused);
  EXPECT_EQ(Counts(), "2 keys, 1 limited, 0 throttled, 0 held, 0 stalled");
  ASSERT_TRUE(h_.PauseQueue("q").ok());
  EXPECT_EQ(ReasonOf(id), Reason::kQueuePaused);
  EXPECT_EQ(ReasonOf(sent), std::nullopt) << "it has no task that waits";
  ASSERT_TRUE(h_.DisableQueue("q").ok());
  EXPECT_EQ(ReasonOf(id), Reason::kQueueDisabled);
}

TEST_F(KeyFigures, AnEarlierSuccessOfAThrottledKeyDoesNotHideTheThrottle) {
  Configure("on");
  Add(TaskWithKey("a"));
  RespondLast(200);
  Add(TaskWithKey("a"));
  const std::string id = Add(TaskWithKey("a"));
  RespondLast(429, absl::Minutes(1));
  EXPECT_EQ(ReasonOf(id), Reason::kKeyThrottled);
  EXPECT_EQ(KeyOf(id).wait.value().until, h_.now() + absl::Minutes(1));
  EXPECT_EQ(KeyOf(id).effective_rate, 0);
  EXPECT_EQ(KeyOf(id).health.last_success, h_.now());
  EXPECT_EQ(Counts(), "1 keys, 1 limited, 1 throttled, 0 held, 0 stalled");
  EXPECT_TRUE(Stats().keys.are_all_throttled);
  EXPECT_EQ(Stats().effective_rate, 0);
}

TEST_F(KeyFigures, TheRatesOfThrottledKeysAddUpUntilAnotherKeyIsActive) {
  Configure("rate=4/s");
  for (const char* url : {"http://a/", "http://b/"}) {
    const std::string id = Add({.request = {.url = url}}, 3);
    RespondLast(429);
    EXPECT_EQ(ReasonOf(id), Reason::kKeyThrottled);
    EXPECT_EQ(KeyOf(id).limits.rate, 4);
    EXPECT_EQ(KeyOf(id).effective_rate, 2);
  }
  Add({.schedule_time = h_.now() + absl::Hours(1), .request = {.url = "http://later/"}});
  EXPECT_EQ(Counts(), "3 keys, 2 limited, 2 throttled, 0 held, 0 stalled");
  EXPECT_EQ(Stats().effective_rate, 4);
  Add({.request = {.url = "http://open/"}});
  EXPECT_FALSE(Stats().keys.are_all_throttled);
  EXPECT_EQ(Stats().effective_rate, Stats().configured_rate);
}

TEST_F(KeyFigures, ASharedThrottleShowsInEachKey) {
  Configure("throttle=queue");
  Add(TaskWithKey("a"));
  RespondLast(503, absl::Minutes(1));
  const std::string id = Add(TaskWithKey("b"));
  EXPECT_EQ(ReasonOf(id), Reason::kKeyThrottled);
  EXPECT_EQ(KeyOf(id).effective_rate, 0);
  h_.RunFor(absl::Seconds(61));
  EXPECT_EQ(KeyOf(id).effective_rate, Stats().configured_rate / 2);
}

TEST_F(KeyFigures, TheMostLimitedKeysAreTheThrottledAndThenTheLongest) {
  Configure("rate=1/m");
  Add(TaskWithKey("t"));
  RespondLast(429, absl::Minutes(1));
  for (const int count : {4, 7, 2, 6, 3, 5}) Add(TaskWithKey(std::to_string(count)), count);
  std::string shown;
  for (const KeyStatus& key : Stats().keys.most_limited) shown += key.key;
  EXPECT_EQ(shown, "t7654");
  EXPECT_EQ(Stats().keys.limited, 7U);
}

TEST_F(KeyFigures, EachLimitComesFromTheKeyOrElseItsTaskOrElseItsQueue) {
  Configure("rate=1/s burst=2 concurrency=3", {.max_dispatches_per_second = 50});
  const std::string id = Add(TaskWithKey("a", "rate=10/s burst=20"));
  EXPECT_EQ(KeyOf(id).limits, (KeyLimits{10, 20, 3}));
  ASSERT_TRUE(h_.UpdateKey("q", "a", {.rate = 30}).ok());
  EXPECT_EQ(KeyOf(id).limits, (KeyLimits{30, 20, 3}));
  ASSERT_TRUE(h_.UpdateKey("q", "a", {.rate = 51}).ok());
  EXPECT_EQ(KeyOf(id).limits.rate, 50) << "no key is faster than its queue";
}

TEST_F(KeyFigures, AKeyIsFailingUntilItSucceedsButIsNotCountedWhileItIsPaused) {
  Configure("on", {.min_backoff = kKeyFailingAfter, .max_backoff = kKeyFailingAfter});
  const std::string id = Add(TaskWithKey("a"));
  const Time since = h_.now();
  for (const unsigned failing : {0U, 1U}) {
    RespondLast(404);
    EXPECT_EQ(Stats().keys.failing, failing);
    h_.RunFor(kKeyFailingAfter);
  }
  EXPECT_EQ(KeyOf(id).health.failures_since, since);
  EXPECT_EQ(KeyOf(id).health.last_error.value().http_status, 404);
  for (const bool is_paused : {true, false}) {
    ASSERT_TRUE(h_.UpdateKey("q", "a", {.is_paused = is_paused}).ok());
    EXPECT_EQ(Stats().keys.failing, is_paused ? 0U : 1U);
  }
  RespondLast(200);
  EXPECT_EQ(Stats().keys.failing, 0U);
}

TEST_F(KeyFigures, AListingSelectsKeysByTheirHealthAndTheirTasks) {
  Configure("on", {.min_backoff = kKeyFailingAfter, .max_backoff = kKeyFailingAfter});
  for (const char* key : {"failing", "paused"}) Add(TaskWithKey(key));
  for (int round = 0; round < 2; ++round) {
    h_.RunFor(kKeyFailingAfter);
    while (!h_.open().empty()) RespondLast(404);
  }
  ASSERT_TRUE(h_.UpdateKey("q", "paused", {.is_paused = true}).ok());
  ASSERT_TRUE(h_.UpdateKey("q", "idle", {.url = "http://new/"}).ok());
  const auto list = [this](const KeySelection& selection) {
    const auto& stored = h_.ledger().queues().begin()->second;
    std::vector<StoredKey> records;
    for (const auto& [key, record] : stored.keys) {
      const auto flow = stored.flows.find(key);
      records.push_back(
          {flow == stored.flows.end() ? std::nullopt : std::optional(flow->second), record});
    }
    const KeyPage page = *h_.machine().DescribeKeys(Stats().incarnation, selection, records,
                                                    /*is_complete=*/true, h_.now());
    std::string text;
    for (const KeyStatus& key : page.keys) text += fmt::format("{}:{} ", key.key, key.task_count);
    return text;
  };
  for (int process = 0; process < 2; ++process) {
    EXPECT_EQ(list({.count_max = 9}), "failing:1 idle:0 paused:1 ");
    EXPECT_EQ(list({.count_max = 9, .has_idle = false}), "failing:1 paused:1 ");
    EXPECT_EQ(list({.count_max = 9, .only_failing = true}), "failing:1 ");
    h_.Restart();
  }
}

}  // namespace
}  // namespace sluice::core::machine_key_status_test
