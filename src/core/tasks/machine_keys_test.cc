// SPDX-License-Identifier: Apache-2.0
//
// The settings and the health of keys.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <tuple>
#include <vector>

#include "base/testing/rounds.h"
#include "core/tasks/flows/queue_options.h"
#include "core/tasks/flows/task_key.h"
#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

namespace sluice::core::keys_test {
namespace {

using testing::MachineHarness;
using testing::TaskWithKey;
using testing::WithFlowControl;
using Action = KeyTaskChange::Action;

const QueuePatch kSlowRetries{.min_backoff = absl::Hours(1), .max_backoff = absl::Hours(1)};

QueueStats StatsOf(MachineHarness& h) {
  return *h.machine().Stats(testing::TestQueue("q"), h.now());
}
std::size_t KeyRecords(MachineHarness& h) {
  return h.ledger().queues().begin()->second.keys.size();
}

/// Creates a task, and fails its first attempt.
void Fail(MachineHarness& h, const std::string& key, int status = 500) {
  ASSERT_TRUE(h.CreateTask("q", TaskWithKey(key)).ok());
  h.RunFor(absl::Seconds(1));
  ASSERT_EQ(h.open().size(), 1U);
  h.RespondFirst(status);
}

TEST(KeySettings, CredentialsFollowOnlyWithinTheOrigin) {
  for (const auto& [url, follows] : std::map<std::string, bool>{{"http://RECEIVER:80/new", true},
                                                                {"https://receiver:80/", false},
                                                                {"http://receiver:81/", false},
                                                                {"http://other/", false}}) {
    MachineHarness h;
    ASSERT_TRUE(h.CreateQueue("q").ok());
    NewTask task = TaskWithKey("a");
    task.request.headers.push_back({"authorization", "secret"});
    task.request.headers.push_back({"Cookie", "secret"});
    ASSERT_TRUE(h.CreateTask("q", task).ok());
    ASSERT_TRUE(h.UpdateKey("q", "a", {.url = url}).ok());
    h.Settle();
    const HttpRequest& sent = h.open().at(0).task.body->request;
    EXPECT_EQ(sent.url, url);
    EXPECT_EQ(sent.headers.size(), follows ? 3U : 1U) << url;
  }
}

TEST(KeySettings, AUrlNeedsAnExplicitKey) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.UpdateKey("q", "early:80", {.url = "http://new/"}).ok());
  for (const char* url : {"http://early/", "http://late/"})
    ASSERT_TRUE(h.CreateTask("q", {.request = {.url = url}}).ok());
  EXPECT_TRUE(testing::Mentions(h.UpdateKey("q", "late:80", {.url = "http://new/"}).status(),
                                "Sluice-Key"));
  h.Settle();
  ASSERT_EQ(h.open().size(), 2U);
  for (const StartAttempt& attempt : h.open())
    EXPECT_NE(attempt.task.body->request.url, "http://new/");
}

TEST(KeySettings, AnAttemptToTheOldUrlIsRetriedAtOnceAndIsNotFinal) {
  MachineHarness h;
  ASSERT_TRUE(
      h.CreateQueue("q", WithFlowControl("no-retry=410", kSlowRetries, kQueueOptionsHeader)).ok());
  ASSERT_TRUE(h.CreateTask("q", TaskWithKey("a")).ok());
  h.Settle();
  ASSERT_TRUE(h.UpdateKey("q", "a", {.url = "http://new/"}).ok());
  h.RespondFirst(410);
  h.Settle();
  ASSERT_EQ(h.open().size(), 1U);
  h.RespondFirst(410);
  EXPECT_EQ(StatsOf(h).dead_letter_count, 1U);
}

TEST(KeySettings, RequestsToTheOldUrlHoldBackOnlyAnOrderedKey) {
  for (const auto& [mode, old_count, new_count] :
       {std::tuple("on", 16U, 3U), std::tuple("concurrency=2", 2U, 2U),
        std::tuple("ordered", 1U, 0U)}) {
    SCOPED_TRACE(mode);
    MachineHarness h;
    ASSERT_TRUE(h.CreateQueue("q", WithFlowControl(mode, {.max_concurrent_dispatches = 20})).ok());
    for (int i = 0; i < 30; ++i) ASSERT_TRUE(h.CreateTask("q", TaskWithKey("a")).ok());
    h.RunFor(absl::Minutes(1));
    ASSERT_EQ(h.open().size(), old_count);
    const KeyStatus moved = h.UpdateKey("q", "a", {.url = "http://new/"})->key;
    EXPECT_EQ(moved.in_flight, static_cast<int>(old_count));
    EXPECT_EQ(moved.in_flight_age, absl::Minutes(1));
    h.Settle();
    for (int i = 0; i < 3 && h.open().size() > old_count; ++i) {
      h.Respond(h.open().back().id, 200);
      h.Settle();
    }
    EXPECT_GE(h.open().size(), old_count + new_count);
    if (new_count == 0) {
      EXPECT_EQ(h.open().size(), old_count);
    }

    for (unsigned i = 0; i < old_count; ++i) h.RespondFirst(503);
    h.Settle();
    EXPECT_FALSE(h.open().empty());
    const KeyStatus key = h.UpdateKey("q", "a", {})->key;
    EXPECT_FALSE(key.health.last_error);
    EXPECT_EQ(key.effective_rate, key.limits.rate);
    EXPECT_EQ(key.in_flight, std::ssize(h.open()));
  }
}

TEST(KeySettings, ALastAttemptToTheOldUrlLeavesOneForTheNewUrl) {
  for (const QueuePatch& limit :
       {QueuePatch{.max_attempts = 1},
        QueuePatch{.max_attempts = -1, .max_retry_duration = absl::Seconds(30)}}) {
    MachineHarness h;
    ASSERT_TRUE(h.CreateQueue("q", limit).ok());
    ASSERT_TRUE(h.CreateTask("q", TaskWithKey("a")).ok());
    h.RunFor(absl::Minutes(1));
    ASSERT_TRUE(h.UpdateKey("q", "a", {.url = "http://new/"}).ok());
    h.RespondFirst(500);
    h.Restart();
    h.RunFor(absl::Minutes(1));
    ASSERT_EQ(h.open().size(), 1U);
    EXPECT_EQ(h.open().front().task.body->request.url, "http://new/");
    h.RespondFirst(500);
    EXPECT_EQ(StatsOf(h).dead_letter_count, 1U);
  }
}

TEST(KeySettings, NoChangeOfTheQueueLetsTasksEscapeFromThem) {
  MachineHarness h({.is_purge_complete = true});
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.UpdateKey("q", "a", {.is_paused = true}).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(h.UpdateQueue("q", WithFlowControl("off")).status()));
  ASSERT_TRUE(h.UpdateQueue("q", {.max_concurrent_dispatches = 1}).ok());
  ASSERT_TRUE(h.PurgeQueue("q").ok());
  h.Restart();
  ASSERT_TRUE(h.CreateTask("q", TaskWithKey("a")).ok());
  h.RunFor(absl::Hours(24));
  EXPECT_TRUE(h.open().empty());
  EXPECT_FALSE(StatsOf(h).next_schedule_time) << "a paused key is not late";
  ASSERT_TRUE(h.UpdateKey("q", "a", {.is_paused = false}).ok());
  h.Settle();
  EXPECT_EQ(h.open().size(), 1U);
  EXPECT_TRUE(
      testing::Mentions(h.UpdateKey("q", "a", {.is_paused = true}).status(), "ignores keys"));
}

TEST(KeySettings, TheirNumberIsLimitedButAKeyCanAlwaysBePaused) {
  MachineHarness h({.configured_keys_max = 1});
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.UpdateKey("q", "a", {.rate = 1}).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(h.UpdateKey("q", "b", {.rate = 1}).status()));
  EXPECT_TRUE(h.UpdateKey("q", "a", {.burst = 2}).ok());
  EXPECT_TRUE(h.UpdateKey("q", "c", {.is_paused = false}).ok()) << "it adds no settings";
  EXPECT_TRUE(h.UpdateKey("q", "b", {.is_paused = true}).ok());
  EXPECT_TRUE(h.UpdateKey("q", "b", {.is_paused = false}).ok());
  ASSERT_TRUE(h.UpdateKey("q", "a", {.rate = 0, .burst = 0}).ok());
  EXPECT_TRUE(h.UpdateKey("q", "b", {.rate = 1}).ok());
}

TEST(KeySettings, AnUpdateChangesOnlyWhatItNamesAndSurvivesARestart) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q").ok());
  for (const char* key : {"first", "second"}) {
    for (const KeyPatch& patch :
         {KeyPatch{.is_paused = true}, KeyPatch{.url = "http://new/"}, KeyPatch{.rate = 1},
          KeyPatch{.burst = 2}, KeyPatch{.concurrency = 3}, KeyPatch{.ends_throttle = true}}) {
      ASSERT_TRUE(h.UpdateKey("q", key, patch).ok());
    }
    h.Restart();
    EXPECT_EQ(h.UpdateKey("q", key, {})->key.settings,
              (KeySettings{.url = "http://new/", .limits = {1, 2, 3}, .is_paused = true}));
  }
}

TEST(KeySettings, AUrlIsRefusedForAHostWhoseOnlyTaskIsInFlightButOtherSettingsAreNot) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.CreateTask("q", {.request = {.url = "http://host/"}}).ok());
  h.Settle();
  EXPECT_TRUE(
      absl::IsFailedPrecondition(h.UpdateKey("q", "host:80", {.url = "http://x/"}).status()));
  EXPECT_TRUE(h.UpdateKey("q", "host:80", {.url = "", .rate = 1}).ok());
}

TEST(KeySettings, AUrlMovesNeitherAppEngineTasksNorTheStoredTask) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.UpdateKey("q", "a", {.url = "http://new/"}).ok());
  NewTask task = TaskWithKey("a");
  task.task_id = "http";
  ASSERT_TRUE(h.CreateTask("q", task).ok());
  task.task_id = "app";
  task.request.url = "/work";
  task.request.app_engine.emplace();
  ASSERT_TRUE(h.CreateTask("q", task).ok());
  h.Settle();
  EXPECT_EQ(h.open().at(0).task.body->request.url, "http://new/");
  EXPECT_EQ(h.open().at(1).task.body->request.url, "/work");
  h.RespondFirst(500);
  EXPECT_EQ(h.GetTask("q", "http")->body->request.url, "http://receiver/");
}

TEST(KeySettings, OnlyAnOrderedQueueRefusesAConcurrencyAboveOne) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("ordered concurrency=1")).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(h.UpdateKey("q", "a", {.concurrency = 2}).status()));
  EXPECT_TRUE(h.UpdateKey("q", "a", {.concurrency = 1}).ok());
  EXPECT_TRUE(h.CreateTask("q", TaskWithKey("a", "concurrency=1")).ok());
  ASSERT_TRUE(h.UpdateQueue("q", WithFlowControl("on")).ok());
  EXPECT_TRUE(h.UpdateKey("q", "a", {.concurrency = 2}).ok());
  EXPECT_TRUE(h.CreateTask("q", TaskWithKey("a", "concurrency=2")).ok());
}

TEST(KeyActions, EachIsRefusedWhereItCouldNotKeepItsPromise) {
  const auto expect = [](MachineHarness& h, const std::string& key, absl::StatusCode code) {
    const KeyName name{testing::TestQueue("q"), key};
    EXPECT_EQ(h.UpdateKey("q", key, {.is_paused = true}).status().code(), code);
    EXPECT_EQ(h.machine().PlanKeyScan(name, false).status().code(), code);
    EXPECT_EQ(h.machine().ChangeKeyTasks(name, {}, h.now()).status().code(), code);
    EXPECT_EQ(h.ForgetKey("q", key).code(), code);
  };
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q").ok());
  expect(h, std::string(kFlowKeyBytesMax, 'a'), absl::StatusCode::kOk);
  for (const std::string& key : {std::string(), std::string(kFlowKeyBytesMax + 1, 'a'),
                                 std::string("a\n"), std::string("a\x7f")}) {
    expect(h, key, absl::StatusCode::kInvalidArgument);
  }
  ASSERT_TRUE(h.UpdateQueue("q", WithFlowControl("off")).ok());
  expect(h, "a", absl::StatusCode::kFailedPrecondition);
  MachineHarness strict({.compatibility = Compatibility(/*is_strict=*/true)});
  ASSERT_TRUE(strict.CreateQueue("q").ok());
  expect(strict, "a", absl::StatusCode::kFailedPrecondition);
}

TEST(KeyActions, AnErasureSkipsTheListedTasksOfOtherKeysAndLeavesNoHistory) {
  for (const char* key : {"first", "second", "unknown"}) {
    MachineHarness h;
    ASSERT_TRUE(h.CreateQueue("q").ok());
    KeyTaskChange change{.action = Action::kErase};
    for (const char* each : {"first", "second", "third"}) {
      NewTask task = TaskWithKey(each);
      task.task_id = each;
      change.sequences.push_back(h.CreateTask("q", task)->body->sequence);
    }
    ASSERT_TRUE(h.machine().ChangeKeyTasks({testing::TestQueue("q"), key}, change, h.now()).ok());
    h.Settle();
    for (const std::string each : {"first", "second", "third"})
      EXPECT_EQ(h.GetTask("q", each).ok(), each != key) << key << " erased " << each;
    EXPECT_EQ(h.removed(RemovalCause::kTaskDeleted), 3 - StatsOf(h).task_count);
    EXPECT_TRUE(h.history().empty());
  }
}

TEST(KeyActions, AnErasureHidesTheOperationsBeforeIt) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.RecordOperation({.queue = testing::TestQueue("q"), .operation_id = "old"}).ok());
  ASSERT_TRUE(h.ForgetKey("q", "a").ok());
  h.RunFor(absl::Seconds(1));
  ASSERT_TRUE(h.RecordOperation({.queue = testing::TestQueue("q"), .operation_id = "new"}).ok());
  EXPECT_TRUE(h.GetOperation("old")->precedes_erasure);
  EXPECT_FALSE(h.GetOperation("new")->precedes_erasure);
}

TEST(KeyActions, ARetryEndsOnlyTheBackoffsFromBeforeItBegan) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", kSlowRetries).ok());
  const Time began = h.now();
  Fail(h, "a");
  Fail(h, "a");
  NewTask scheduled = TaskWithKey("a");
  scheduled.schedule_time = h.now() + absl::Hours(1);
  const Sequence last = h.CreateTask("q", scheduled)->body->sequence;
  const KeyTaskChange change{.sequences = {last - 2, last - 1, last}, .failed_by = began};
  for (const unsigned changed : {1U, 0U}) {
    EXPECT_EQ(h.machine().ChangeKeyTasks({testing::TestQueue("q"), "a"}, change, h.now())->changed,
              changed);
  }
  h.Settle();
  ASSERT_EQ(h.open().size(), 1U);
  EXPECT_EQ(h.open().front().task.body->sequence, last - 2);
  EXPECT_EQ(StatsOf(h).task_count, 3U);
}

TEST(KeyEvents, TheirTopicMustBeInTheQueuesProject) {
  MachineHarness h;
  const auto update = [&h](const std::string& topic) {
    return h.UpdateQueue("q", WithFlowControl("events=" + topic, {}, kQueueOptionsHeader)).status();
  };
  for (const char* topic : {"projects/p2/topics/events", "../p2/topics/events", ""})
    EXPECT_TRUE(absl::IsInvalidArgument(update(topic))) << topic;
  for (const char* topic : {"projects/p/topics/events", "events"}) {
    EXPECT_TRUE(update(topic).ok()) << topic;
    const Queue queue = *h.machine().GetQueue(testing::TestQueue("q"));
    EXPECT_EQ(TopicsIn("p", queue.config.targets.http().headers).events,
              "projects/p/topics/events");
  }
}

TEST(KeyActions, TasksFromBeforeFlowControlAreAttributedOnlyByTheirHeader) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("off")).ok());
  ASSERT_TRUE(h.PauseQueue("q").ok());
  for (const NewTask& task :
       {TaskWithKey("a"), TaskWithKey("b"), NewTask{.request = {.url = "http://x/"}}})
    ASSERT_TRUE(h.CreateTask("q", task).ok());
  ASSERT_TRUE(h.UpdateQueue("q", WithFlowControl("on")).ok());
  EXPECT_EQ(h.UpdateKey("q", "a", {.is_paused = true})->unattributed_tasks, 3U);
  const StatusOr<KeyTasksChanged> erased = h.ChangeKeyTasks("q", "a", Action::kErase);
  EXPECT_EQ(erased->changed, 1U);
  EXPECT_EQ(erased->unattributed, 1U);
  EXPECT_EQ(StatsOf(h).task_count, 2U);
}

TEST(KeyActions, AnAttemptThatOutlivesAnErasureLeavesNoRecord) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", kSlowRetries).ok());
  Fail(h, "a");
  ASSERT_TRUE(h.CreateTask("q", TaskWithKey("a")).ok());
  h.Settle();
  EXPECT_EQ(h.ChangeKeyTasks("q", "a", Action::kErase)->changed, 2U);
  ASSERT_TRUE(h.ForgetKey("q", "a").ok());
  h.RespondFirst(500);
  EXPECT_EQ(KeyRecords(h), 0U);
  EXPECT_EQ(StatsOf(h).activity.last_failure, nullptr);
}

TEST(KeyHealth, IsKeptUntilTheLastDeadLetterIsGoneEvenIfItsFlowIsCold) {
  MachineHarness h({.flow_cache_bytes = 0});
  h.ledger().MakeReadsCold();
  ASSERT_TRUE(h.CreateQueue("q", {.max_attempts = 1}).ok());
  for (const char* key : {"first", "a"}) Fail(h, key);
  h.RunFor(absl::Minutes(9));
  Fail(h, "a");
  EXPECT_EQ(StatsOf(h).keys.failing, 0U);
  h.RunFor(absl::Minutes(1));
  Fail(h, "a");
  h.Restart();
  h.RunFor(absl::Hours(24));
  ASSERT_EQ(StatsOf(h).keys.some_failing.size(), 1U);
  EXPECT_EQ(StatsOf(h).keys.some_failing[0].first, "a");
  h.ledger().EvictAll();
  ASSERT_TRUE(h.DeleteDeadLetters("q", {.count_max = 10}).ok());
  h.RunFor(absl::Hours(1));
  EXPECT_EQ(StatsOf(h).keys.failing, 0U);
  EXPECT_EQ(KeyRecords(h), 0U);
}

TEST(KeyHealth, TheServersOwnFailuresNeverConcernAKeyAndUseNoAttemptWhileTheyDoNotCount) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("", {.max_attempts = 1})).ok());
  constexpr std::size_t kKeys = 120;  // enough failures to throttle their host
  for (std::size_t i = 0; i < kKeys; ++i)
    ASSERT_TRUE(h.CreateTask("q", TaskWithKey(std::to_string(i))).ok());
  h.DisableLedgerChecks();
  const auto fail_all = [&h](Duration repeat_after) {
    std::size_t count = 0;
    for (int step = 0; step < 40; ++step) {
      h.RunFor(absl::Seconds(1));
      for (; !h.open().empty(); ++count) {
        EXPECT_EQ(h.open().front().task.progress.dispatch_count, 1);
        EXPECT_TRUE(h.open().front().task.progress.past.empty());
        h.Finish(h.open().front().id, {.kind = AttemptOutcome::Kind::kConnectionFailed,
                                       .is_local = true,
                                       .repeat_after = repeat_after});
      }
    }
    h.RunFor(absl::Minutes(4) - absl::Seconds(40));
    return count;
  };
  for (int round = 0; round < 4; ++round) EXPECT_EQ(fail_all(absl::Minutes(4)), kKeys);
  EXPECT_EQ(StatsOf(h).dead_letter_count, 0U);
  EXPECT_EQ(fail_all(absl::ZeroDuration()), kKeys);
  EXPECT_EQ(StatsOf(h).dead_letter_count, kKeys);
  EXPECT_EQ(StatsOf(h).keys.failing, 0U);
  for (const QueueEvent& event : h.events()) EXPECT_NE(event.type, QueueEvent::Type::kKeyFailing);
}

TEST(KeyListing, HasTheKeysOfDeadLettersThatAnEarlierVersionStoredWithoutRecords) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", {.max_attempts = 1}).ok());
  for (const char* key : {"c", "a", "e", "b", "d"}) Fail(h, key);
  for (std::size_t size = 1; size <= 6; ++size) {
    KeySelection selection{.count_max = size};
    std::string listed;
    do {
      const StatusOr<KeyPage> page = h.machine().DescribeKeys(
          StatsOf(h).incarnation, selection, /*records=*/{}, /*is_complete=*/true, h.now());
      ASSERT_TRUE(page.ok());
      EXPECT_LE(page->keys.size(), size);
      for (const KeyStatus& key : page->keys) listed += key.key;
      selection.after = page->next_after;
    } while (!selection.after.empty());
    EXPECT_EQ(listed, "abcde") << size;
  }
}

TEST(KeyHealth, DueTasksBehindAScheduledOrderedOneAreLate) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("ordered")).ok());
  NewTask later = TaskWithKey("a");
  later.schedule_time = h.now() + absl::Hours(5);
  const Time created = h.now();
  for (const NewTask& task : {later, TaskWithKey("a")}) ASSERT_TRUE(h.CreateTask("q", task).ok());
  for (int starts = 0; starts < 2; ++starts) {
    h.RunFor(absl::Hours(1));
    EXPECT_EQ(StatsOf(h).keys.ordered_due_since, created);
    h.Restart();
  }
}

TEST(KeyHealth, AnOrderedKeyIsAsLateAsItsOldestDueTaskUnlessItIsPaused) {
  // Each task takes five minutes, because of the receiver or because of the key's rate.
  for (const bool is_receiver_slow : {true, false}) {
    MachineHarness h;
    h.ledger().MakeReadsCold();
    ASSERT_TRUE(
        h.CreateQueue("q", WithFlowControl(is_receiver_slow ? "ordered" : "ordered rate=12/h"))
            .ok());
    ASSERT_TRUE(h.PauseQueue("q").ok());
    std::vector<Time> created;
    for (int i = 0; i < 10; ++i) {
      created.push_back(h.CreateTask("q", TaskWithKey("a"))->body->schedule_time);
      h.RunFor(absl::Seconds(1));
    }
    ASSERT_TRUE(h.ResumeQueue("q").ok());
    h.Restart();
    for (std::size_t next = 1; next < created.size(); ++next) {
      h.RunFor(absl::Seconds(1));
      ASSERT_EQ(h.open().size(), 1U);
      if (!is_receiver_slow) h.RespondFirst(200);
      h.RunFor(absl::Minutes(4));
      EXPECT_EQ(StatsOf(h).keys.ordered_due_since, created[next]);
      ASSERT_TRUE(h.UpdateKey("q", "a", {.is_paused = true}).ok());
      EXPECT_FALSE(StatsOf(h).keys.ordered_due_since);
      ASSERT_TRUE(h.UpdateKey("q", "a", {.is_paused = false}).ok());
      h.RunFor(absl::Minutes(1));
      if (is_receiver_slow) h.RespondFirst(200);
    }
    h.RunFor(absl::Seconds(1));
    EXPECT_FALSE(StatsOf(h).keys.ordered_due_since) << "the last task is in flight";
  }
}

/// Random actions on keys, beside crashes, evictions, purges and changes of the queue.
class KeyModel {
 public:
  explicit KeyModel(unsigned seed)
      : random_(seed),
        h_({.window_rows_max = Pick(2) == 0 ? 2U : 64U,
            .window_rows_low = 1,
            .flow_cache_bytes = Pick(2) == 0 ? 0U : 1U << 20,
            .dead_letters_max = Pick(2) == 0 ? 3U : 100U}) {
    h_.ledger().MakeReadsCold();
    Configure();
  }

  void Run() {
    for (int step = 0; step < 200 && !::testing::Test::HasFailure(); ++step) {
      Step(std::string(1, static_cast<char>('a' + Pick(4))));
      CheckStarts();
    }
    for (const auto& [key, settings] : std::exchange(settings_, {}))
      ASSERT_TRUE(h_.UpdateKey("q", key, {.url = "", .is_paused = false}).ok());
    for (int round = 0; round < 200 && StatsOf(h_).task_count > 0; ++round) {
      while (!h_.open().empty()) h_.RespondFirst(200);
      h_.RunFor(absl::Minutes(10));
    }
    while (!h_.open().empty()) h_.RespondFirst(200);
    EXPECT_EQ(StatsOf(h_).task_count, 0U) << "tasks are stranded";
    h_.RunFor(absl::Hours(24 * 15));
    EXPECT_EQ(KeyRecords(h_), 0U);
    EXPECT_EQ(StatsOf(h_).keys.count, 0U);
  }

 private:
  unsigned Pick(unsigned count) { return static_cast<unsigned>(random_() % count); }

  void Configure() {
    const QueuePatch patch{.max_attempts = 3, .min_backoff = absl::Minutes(4)};
    const char* const mode = std::array{"", "ordered", "rate=1/m", "throttle=queue"}[Pick(4)];
    const Status status = h_.UpdateQueue("q", WithFlowControl(mode, patch)).status();
    ASSERT_TRUE(status.ok() || (mode == std::string_view("ordered") && StatsOf(h_).task_count > 0))
        << status;
  }

  void Step(const std::string& key) {
    const unsigned dice = Pick(100);
    if (dice < 25) return h_.CreateTask("q", TaskWithKey(key)).status().IgnoreError();
    if (dice < 45) return h_.RunFor(absl::Minutes(Pick(6)));
    if (dice < 68)
      return h_.open().empty() ? h_.Settle() : h_.RespondFirst(Pick(3) == 0 ? 200 : 500);
    if (dice < 80) return Update(key);
    if (dice < 84) return h_.ledger().EvictAll();
    if (dice < 87) return h_.Restart();
    if (dice < 89) return Configure();
    if (dice < 93) return Erase(key);
    const Status status = dice < 94 ? h_.PurgeQueue("q").status()
                          : dice < 97
                              ? h_.ChangeKeyTasks("q", key, Action::kRetry).status()
                              : h_.RedriveDeadLetters("q", {.count_max = 9, .key = key}).status();
    ASSERT_TRUE(status.ok()) << status;
  }

  void Update(const std::string& key) {
    KeyPatch patch;
    if (Pick(2) == 0) {
      patch.is_paused = settings_[key].is_paused = Pick(2) == 0;
    } else {
      patch.url = settings_[key].url =
          Pick(3) == 0 ? "" : fmt::format("http://{}{}/", key, Pick(9));
    }
    const StatusOr<KeyUpdate> update = h_.UpdateKey("q", key, patch);
    ASSERT_TRUE(update.ok()) << update.status();
    EXPECT_EQ(update->key.settings, settings_[key]);
    EXPECT_EQ(update->unattributed_tasks, 0U);
    CheckFigures(update->key);
  }

  /// Compares what is reported about a key with the ledger and the open attempts.
  void CheckFigures(const KeyStatus& key) {
    EXPECT_EQ(key.task_count, LiveTasks()[key.key]);
    EXPECT_EQ(key.in_flight, std::ranges::count(h_.open(), key.key, [](const StartAttempt& each) {
                return CustomKey(each.task.body->request);
              }));
    const auto& letters = h_.ledger().queues().begin()->second.dead_letters;
    EXPECT_EQ(key.dead_letter_count, std::ranges::count(letters, key.key, [](const auto& each) {
                return each.second.second.key;
              }));
    EXPECT_LE(key.effective_rate, key.settings.is_paused ? 0 : key.limits.rate);
  }

  std::map<std::string, int> LiveTasks() {
    const auto& records = h_.ledger().queues().begin()->second;
    std::map<std::string, int> counts;
    for (const auto& [sequence, task] : records.tasks) {
      if (sequence > records.queue.purged_through)
        ++counts[std::string(CustomKey(task.body->request))];
    }
    return counts;
  }

  void Erase(const std::string& key) {
    std::map<std::string, int> expected = LiveTasks();
    expected.erase(key);
    ASSERT_TRUE(h_.ChangeKeyTasks("q", key, Action::kErase).ok());
    ASSERT_TRUE(h_.DeleteDeadLetters("q", {.count_max = 100, .key = key}).ok());
    ASSERT_TRUE(h_.ForgetKey("q", key).ok());
    settings_.erase(key);
    EXPECT_EQ(LiveTasks(), expected);
    EXPECT_FALSE(h_.ledger().queues().begin()->second.keys.contains(key));
  }

  void CheckStarts() {
    if (h_.open().empty()) last_seen_ = 0;  // ids begin again after a restart
    for (const StartAttempt& attempt : h_.open()) {
      if (attempt.id <= last_seen_) continue;
      last_seen_ = attempt.id;
      const HttpRequest& sent = attempt.task.body->request;
      const KeySettings& settings = settings_[std::string(CustomKey(sent))];
      EXPECT_FALSE(settings.is_paused);
      EXPECT_EQ(sent.url, settings.url.empty() ? "http://receiver/" : settings.url);
    }
  }

  std::mt19937 random_;
  MachineHarness h_;
  std::map<std::string, KeySettings> settings_;
  AttemptId last_seen_ = 0;
};

TEST(KeyActions, SettingsAlwaysApplyAndNothingIsStrandedOrLeftBehind) {
  for (unsigned seed = 1; seed <= Rounds(200U) && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    KeyModel(seed).Run();
  }
}

}  // namespace
}  // namespace sluice::core::keys_test
