// SPDX-License-Identifier: Apache-2.0
//
// Examples of flow control. flow_model_test.cc checks fairness, rates and order in general.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/tasks/flows/queue_options.h"
#include "core/tasks/flows/task_key.h"
#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

namespace sluice::core::flows_test {
namespace {

using testing::MachineHarness;
using testing::TaskWithKey;
using testing::WithFlowControl;

void Add(MachineHarness& h, const std::string& key, int count = 1, const std::string& queue = "q") {
  for (int i = 0; i < count; ++i) ASSERT_TRUE(h.CreateTask(queue, TaskWithKey(key)).ok());
}

std::vector<AttemptId> OpenOf(const MachineHarness& h, const std::string& key) {
  std::vector<AttemptId> ids;
  for (const StartAttempt& attempt : h.open()) {
    if (attempt.task.body->request.headers[0].value == key) ids.push_back(attempt.id);
  }
  return ids;
}

void RespondTo(MachineHarness& h, const std::string& key) {
  for (const AttemptId id : OpenOf(h, key)) h.Respond(id, 200);
  h.RunFor(absl::Milliseconds(300));
}

QueueStats StatsOf(MachineHarness& h, const std::string& queue = "q") {
  return *h.machine().Stats(testing::TestQueue(queue), h.now());
}

TEST(Flows, InvalidSettingsAreRefusedByName) {
  MachineHarness h;
  for (const auto& [text, named] :
       std::vector<std::pair<std::string, std::string>>{{"rat=5/s", "did you mean rate"},
                                                        {"rate=5", "rate=5"},
                                                        {"rate=0.5/h", "1/h"},
                                                        {"rate=nan/s", "rate"},
                                                        {"burst=0", "burst"},
                                                        {"concurrency=1000001", "concurrency"},
                                                        {"burst=1 burst=1", "twice"},
                                                        {"rate=5/s, burst=2", "spaces"},
                                                        {"ordered=false", "no value"},
                                                        {"off ordered", "off"},
                                                        {"on off", "off"},
                                                        {"ordered concurrency=2", "ordered"},
                                                        {"throttle=host", "throttle"}}) {
    const Status status = h.CreateQueue("q", WithFlowControl(text)).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status) && testing::Mentions(status, named))
        << text << ": " << status;
  }
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl(" rate=1/h\tordered\r\n")).ok());
  EXPECT_TRUE(h.CreateTask("q", TaskWithKey(std::string(256, 'k'))).ok());
  for (const NewTask& task :
       {TaskWithKey(""), TaskWithKey(std::string(257, 'k')), TaskWithKey("\xc3\xbc"),
        TaskWithKey("a", "ordered"), TaskWithKey("a", "concurrency=2")}) {
    EXPECT_TRUE(absl::IsInvalidArgument(h.CreateTask("q", task).status()));
  }
}

TEST(Flows, TheDefaultKeyIsTheDestinationAfterOverrides) {
  EXPECT_EQ(DestinationKey({.url = "HTTPS://user:secret@Shop.Example/a?b"}, {}),
            "shop.example:443");
  EXPECT_EQ(DestinationKey({.url = "http://[::1]"}, {}), "[::1]:80");
  QueueTargets::Settings settings;
  settings.http.uri.host = "proxy";
  EXPECT_EQ(DestinationKey({.url = "http://a:81/"}, QueueTargets(settings)), "proxy:81");
  EXPECT_EQ(DestinationKey({.app_engine = AppEngineRouting{.service = "mail"}}, {}), "mail");
}

TEST(Flows, AQueueLeavesAReserveFromItsSecondDestinationOn) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", {.max_concurrent_dispatches = 20}).ok());
  for (const auto& [url, slots] : {std::pair("http://old/", 20u), std::pair("http://new/", 16u)}) {
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(h.CreateTask("q", {.request = {.url = url}}).ok());
    h.Settle();
    EXPECT_EQ(h.open().size(), slots);
    while (!h.open().empty()) h.RespondFirst(200);
  }
}

TEST(Flows, HealthyKeysTakeTurnsAndFailingOnesGetASmallShare) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q", {.max_dispatches_per_second = 100, .max_burst_size = 1}).ok());
  for (const char* key : {"a", "b", "c", "fails"}) Add(h, key, 1000);
  std::string order;
  while (order.size() < 600) {
    h.RunFor(absl::Milliseconds(10));
    order += h.open().front().task.body->request.headers[0].value[0];
    h.RespondFirst(order.back() == 'f' ? 500 : 200);
  }
  order.erase(0, 600 - 260);
  EXPECT_EQ(std::erase(order, 'f'), 20u);
  for (std::size_t i = 3; i < order.size(); ++i) EXPECT_EQ(order[i], order[i - 3]) << order;
}

TEST(Flows, OrderIsTurnedOnOnlyInAnEmptyQueueAndThenHoldsForEveryTask) {
  for (const char* const before : {"", "on", "off"}) {
    SCOPED_TRACE(before);
    MachineHarness h;
    ASSERT_TRUE(h.CreateQueue("q", WithFlowControl(before)).ok());
    Add(h, "a");
    Add(h, "b");
    EXPECT_TRUE(
        absl::IsFailedPrecondition(h.UpdateQueue("q", WithFlowControl("ordered")).status()));
    ASSERT_TRUE(h.PurgeQueue("q").ok());
    ASSERT_TRUE(h.UpdateQueue("q", WithFlowControl("ordered")).ok());
    for (const char* const key : {"a", "b"})
      EXPECT_TRUE(h.CreateTask("q", TaskWithKey(key)).value().body->is_ordered);
    EXPECT_TRUE(h.UpdateQueue("q", WithFlowControl("ordered rate=5/s")).ok());
    EXPECT_TRUE(h.UpdateQueue("q", WithFlowControl("on")).ok());
    Add(h, "a");
    EXPECT_TRUE(h.UpdateQueue("q", WithFlowControl("ordered")).ok())
        << "all tasks are still ordered";
    EXPECT_TRUE(h.UpdateQueue("q", WithFlowControl("on")).ok());
    Add(h, "c");
    EXPECT_FALSE(h.UpdateQueue("q", WithFlowControl("ordered")).ok());
  }
}

TEST(Flows, AKeyWithOneFailureDoesNotWaitBehindTheDeadKeysOfItsHost) {
  for (const int status : {404, 503}) {
    MachineHarness h;
    h.DisableLedgerChecks();
    ASSERT_TRUE(h.CreateQueue("q").ok());
    for (int i = 0; i < 200; ++i) Add(h, std::to_string(i));
    int attempts = 0;
    for (int step = 0; step < 20 * 35; ++step) {
      if (step == 20 * 30) Add(h, "healthy");
      h.RunFor(absl::Milliseconds(50));
      for (const AttemptId id : OpenOf(h, "healthy")) h.Respond(id, ++attempts == 1 ? 502 : 200);
      while (!h.open().empty()) h.RespondFirst(status);
    }
    EXPECT_EQ(attempts, 2) << status;
  }
}

TEST(Flows, AKeyThatHasSucceededWaitsBehindDeadHostsOnlyWhenItKeepsFailing) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q", {.max_dispatches_per_second = 10, .max_burst_size = 1}).ok());
  for (int i = 0; i < 100; ++i) {
    NewTask task = TaskWithKey(std::to_string(i));
    task.request.url = fmt::format("http://dead-{}/", i);
    ASSERT_TRUE(h.CreateTask("q", task).ok());
  }
  // Responds to the next attempt of "flaky" with `status`, and returns how long it took to come.
  const auto next_attempt = [&h](int status) {
    const Time from = h.now();
    while (OpenOf(h, "flaky").empty()) {
      while (!h.open().empty()) h.RespondFirst(500);
      h.RunFor(absl::Milliseconds(100));
    }
    h.Respond(OpenOf(h, "flaky").front(), status);
    return h.now() - from;
  };
  Add(h, "flaky", 20);
  next_attempt(200);
  for (int i = 0; i < 7; ++i) EXPECT_LT(next_attempt(500), absl::Seconds(1)) << i;
  next_attempt(200);
  h.SkipTo(h.now() + absl::Minutes(2));
  for (int i = 0; i < 5; ++i) EXPECT_LT(next_attempt(500), absl::Seconds(1)) << i;
  EXPECT_GT(next_attempt(500), absl::Seconds(5));
}

TEST(Flows, OneLostRequestDoesNotKeepAKeyOutOfTheReserve) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("on", {.max_concurrent_dispatches = 100})).ok());
  Add(h, "hangs", 100);
  Add(h, "healthy");
  h.RunFor(absl::Seconds(1));
  RespondTo(h, "healthy");
  Add(h, "healthy");
  h.RunFor(absl::Seconds(30));
  Add(h, "healthy", 4);
  h.Settle();
  ASSERT_EQ(OpenOf(h, "healthy").size(), 5u);
  while (OpenOf(h, "healthy").size() > 1) h.Respond(OpenOf(h, "healthy").back(), 200);

  // After a second loss, and without a recent success, it still gets a probe.
  Add(h, "healthy");
  h.RunFor(absl::Minutes(2));
  Add(h, "healthy", 4);
  h.RunFor(absl::Seconds(10));
  EXPECT_EQ(OpenOf(h, "healthy").size(), 3u);
}

TEST(Flows, AHostWhoseFailuresAreOldOrFewIsNotThrottled) {
  for (const int status : {500, 503}) {
    MachineHarness h;
    ASSERT_TRUE(h.CreateQueue("q").ok());
    for (int i = 0; i < 50; ++i) Add(h, std::to_string(i));
    for (int hour = 0; hour < 5; ++hour) {
      h.Settle();
      ASSERT_EQ(h.open().size(), 50u) << status;
      while (!h.open().empty()) h.RespondFirst(status);
      h.SkipTo(h.now() + absl::Hours(1));
    }
  }
}

TEST(Flows, ASerialQueueKeepsItsOrder) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", {.max_concurrent_dispatches = 1}).ok());
  Add(h, "a", 3);
  Add(h, "b");
  h.Settle();
  for (const char* key : {"a", "a", "a", "b"}) {
    ASSERT_EQ(OpenOf(h, key).size(), 1u);
    RespondTo(h, key);
  }
}

TEST(Flows, AnOrderedKeyBlocksNoNewTasksAfterTheFeatureIsTurnedOff) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("ordered")).ok());
  NewTask later = TaskWithKey("a");
  later.schedule_time = h.now() + absl::Hours(24);
  ASSERT_TRUE(h.CreateTask("q", later).ok());
  ASSERT_TRUE(h.UpdateQueue("q", WithFlowControl("off")).ok());
  Add(h, "b", 3);
  h.Settle();
  EXPECT_EQ(h.open().size(), 3u);
}

TEST(Flows, OnlyKeysThatRespondFillTheReserve) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("on", {.max_concurrent_dispatches = 100})).ok());
  Add(h, "hangs", 150);
  h.RunFor(absl::Seconds(5));
  EXPECT_EQ(h.open().size(), 80u);
  EXPECT_TRUE(StatsOf(h).is_stalled);

  // A receiver that hangs on most requests gains only a second probe by answering one.
  h.Finish(h.open().back().id, {.kind = AttemptOutcome::Kind::kTimedOut});
  h.Settle();
  h.Respond(h.open().back().id, 200);
  h.Settle();
  EXPECT_EQ(h.open().size(), 81u);

  Add(h, "responds", 100);
  h.Settle();
  for (const std::size_t expected : {1u, 5u, 5u}) {
    EXPECT_EQ(OpenOf(h, "responds").size(), expected);
    RespondTo(h, "responds");
  }
  for (int i = 0; i < 5; ++i) {
    h.Respond(OpenOf(h, "responds").front(), 200);
    h.RunFor(absl::Milliseconds(20));
  }
  EXPECT_EQ(OpenOf(h, "responds").size(), 17u) << "eight ninths of the reserve";
}

TEST(Flows, ATwentiethIsLeftForKeysThatRespondHoweverManyHostsHang) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  Add(h, "responds");
  h.Settle();
  RespondTo(h, "responds");
  for (int i = 0; i < 1500; ++i)
    ASSERT_TRUE(h.CreateTask("q", {.request = {.url = fmt::format("http://h{}/", i),
                                               .headers = {{"A", "b"}}}})
                    .ok());
  h.RunFor(absl::Seconds(10));
  EXPECT_EQ(h.open().size(), 943u);
  Add(h, "responds", 20);
  h.Settle();
  EXPECT_EQ(OpenOf(h, "responds").size(), 20u);
}

TEST(Flows, KeysThatWaitForTheirHostSurviveEvictionAndDrainAfterItRecovers) {
  for (const std::size_t cache_bytes : {0u, 200'000u, 32u << 20}) {
    MachineHarness h({.flow_cache_bytes = cache_bytes});
    h.DisableLedgerChecks();
    ASSERT_TRUE(h.CreateQueue("q").ok());
    for (int i = 0; i < 3000; ++i) Add(h, std::to_string(i));
    const auto run = [&h](int seconds, int status) {
      int attempts = 0;
      for (int step = 0; step < seconds * 20; ++step) {
        h.RunFor(absl::Milliseconds(50));
        for (; !h.open().empty(); ++attempts) h.RespondFirst(status);
      }
      h.ledger().Check();
      EXPECT_TRUE(h.machine().Verify().ok()) << h.machine().Verify();
      return attempts;
    };
    run(15, 503);
    const int attempts = run(60, 503);
    EXPECT_TRUE(attempts > 0 && attempts <= 61) << attempts;
    run(70, 200);
    EXPECT_EQ(StatsOf(h).task_count, 0u) << cache_bytes;
  }
}

TEST(Flows, ANewTaskDoesNotWaitForTheErasureOfPurgedKeys) {
  for (const bool restarts : {false, true}) {
    MachineHarness h({.flow_cache_bytes = 0, .purge_rows_max = 4});
    ASSERT_TRUE(h.CreateQueue("q").ok());
    ASSERT_TRUE(h.PauseQueue("q").ok());
    for (int i = 0; i < 200; ++i) Add(h, std::to_string(i));
    h.RunFor(absl::Seconds(1));
    ASSERT_TRUE(h.PurgeQueue("q").ok());
    if (restarts) h.Restart();
    h.SkipTo(h.now() + absl::Seconds(1));
    ASSERT_TRUE(h.ResumeQueue("q").ok());
    Add(h, "new");
    for (int round = 0; round < 5; ++round) {
      h.Advance();
      for (std::size_t loads = h.pending().size(); loads > 0; --loads) h.Deliver(0);
    }
    EXPECT_EQ(OpenOf(h, "new").size(), 1u);
    EXPECT_GT(StatsOf(h).keys.count, 150u);
    h.Settle();
    EXPECT_EQ(StatsOf(h).keys.count, 1u);
  }
}

TEST(Flows, AnOrderedKeyNamesTheFailingTaskThatBlocksIt) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("ordered", {.min_backoff = absl::Hours(1)})).ok());
  const std::string first = h.CreateTask("q", TaskWithKey("a"))->body->task_id;
  const Time since = h.now();
  h.Settle();
  h.RespondFirst(400);
  EXPECT_FALSE(StatsOf(h).keys.ordered_due_since) << "nothing waits behind it";
  Add(h, "a");
  for (int process = 0; process < 2; ++process) {
    h.RunFor(absl::Minutes(1));
    const KeyStats keys = StatsOf(h).keys;
    EXPECT_EQ(keys.ordered_due_since, since);
    EXPECT_EQ(keys.most_limited.at(0).block->task_id, first);
    EXPECT_EQ(keys.most_limited.at(0).wait->reason, Wait::Reason::kKeyOrder);
    h.Restart();
  }
  ASSERT_TRUE(h.DeleteTask("q", first).ok());
  EXPECT_FALSE(StatsOf(h).keys.ordered_due_since);
}

TEST(Flows, AQueueSendsWhileAHundredOthersHang) {
  for (const int keys : {1, 10}) {
    MachineHarness h;
    h.DisableLedgerChecks();
    for (int i = 0; i < 100; ++i) {
      const std::string queue = fmt::format("hangs-{}", i);
      ASSERT_TRUE(h.CreateQueue(queue).ok());
      for (int key = 0; key < keys; ++key) Add(h, std::to_string(key), 100 / keys, queue);
      h.Settle();
    }
    EXPECT_TRUE(StatsOf(h, "hangs-99").lacks_server_capacity);
    ASSERT_TRUE(h.CreateQueue("q").ok());
    Add(h, "responds", 200);
    for (int round = 0; round < 10; ++round) RespondTo(h, "responds");
    EXPECT_EQ(StatsOf(h).task_count, 0u);
  }
}

TEST(Flows, AChangedUriOverrideEndsEveryBackoff) {
  MachineHarness h({.flow_cache_bytes = 0});
  ASSERT_TRUE(h.CreateQueue("q").ok());
  for (const char* key : {"a", "b"}) {
    Add(h, key);
    h.RunFor(absl::Seconds(1));
    h.Finish(OpenOf(h, key).at(0), {.http_status = 429, .retry_after = absl::Hours(1)});
    Add(h, key);
  }
  h.RunFor(absl::Minutes(1));
  EXPECT_TRUE(h.open().empty());
  auto targets = std::make_shared<TargetPatch>();
  targets->host = "elsewhere";
  ASSERT_TRUE(h.UpdateQueue("q", {.targets = targets}).ok());
  h.Settle();
  EXPECT_EQ(h.open().size(), 2u);
}

TEST(Flows, AThrottledKeyLowersTheReportedRateOnlyIfNoOtherKeyWorks) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q").ok());
  Add(h, "busy");
  h.Settle();
  h.Finish(h.open().front().id, {.http_status = 503, .retry_after = absl::Hours(1)});
  EXPECT_TRUE(StatsOf(h).keys.are_all_throttled);
  EXPECT_EQ(StatsOf(h).effective_rate, 0);

  Add(h, "healthy");
  h.Settle();
  RespondTo(h, "healthy");
  h.RunFor(absl::Minutes(30));
  const QueueStats stats = StatsOf(h);
  EXPECT_EQ(stats.keys.throttled, 1u);
  EXPECT_FALSE(stats.keys.are_all_throttled);
  EXPECT_EQ(stats.effective_rate, stats.configured_rate);
}

TEST(Flows, KeysCanShareTheThrottleOfTheQueue) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("throttle=queue")).ok());
  Add(h, "a");
  h.Settle();
  h.Finish(h.open().front().id, {.http_status = 503, .retry_after = absl::Minutes(1)});
  Add(h, "b");
  h.RunFor(absl::Seconds(59));
  EXPECT_TRUE(h.open().empty());
  h.RunFor(absl::Seconds(2));
  EXPECT_EQ(h.open().size(), 2u);
}

TEST(Flows, ExpiredTasksFreeTheirKeysAndAreRedrivenAtTheEnd) {
  MachineHarness h({.flow_cache_bytes = 0});
  h.ledger().MakeReadsCold();
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("ordered")).ok());
  ASSERT_TRUE(h.PauseQueue("q").ok());
  Add(h, "a");
  Add(h, "b", 2);
  h.Restart();
  h.RunFor(absl::Hours(24 * 40));
  EXPECT_EQ(StatsOf(h).dead_letter_count, 3u);
  EXPECT_EQ(StatsOf(h).keys.count, 0u);

  Add(h, "a");
  const Sequence newer = h.CreateTask("q", TaskWithKey("b"))->body->sequence;
  h.Restart();
  ASSERT_TRUE(h.RedriveDeadLetters("q", {.count_max = 10}).ok());
  ASSERT_TRUE(h.ResumeQueue("q").ok());
  h.RunFor(absl::Seconds(1));
  ASSERT_EQ(h.open().size(), 2u);
  for (const StartAttempt& attempt : h.open()) EXPECT_LE(attempt.task.body->sequence, newer);
}

TEST(Flows, TheDeadlineOfTheQueueIsOnlyADefault) {
  MachineHarness h;
  EXPECT_FALSE(h.CreateQueue("q", WithFlowControl("deadline=14s", {}, kQueueOptionsHeader)).ok());
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("deadline=15s", {}, kQueueOptionsHeader)).ok());
  EXPECT_EQ(h.CreateTask("q", {.has_default_deadline = true})->body->dispatch_deadline,
            absl::Seconds(15));
  EXPECT_EQ(h.CreateTask("q")->body->dispatch_deadline, absl::Minutes(10));
}

TEST(Flows, AReceiverGetsSluicesHeadersOnlyWhereSluiceDoesNotActOnThem) {
  for (const std::string mode : {"on", "off", "strict"}) {
    MachineHarness h({.compatibility = Compatibility(/*is_strict=*/mode == "strict")});
    ASSERT_TRUE(h.CreateQueue("q", WithFlowControl(mode == "off" ? "off" : "on")).ok());
    EXPECT_EQ(h.CreateTask("q", TaskWithKey("a", "no limits")).ok(), mode != "on");
    Add(h, "a");
    h.Settle();
    EXPECT_EQ(h.open().at(0).omits_key_headers, mode == "on") << mode;
    EXPECT_EQ(h.open().at(0).omits_option_headers, mode != "strict") << mode;
  }
}

TEST(Flows, AQueueCannotGiveAllItsTasksOneKey) {
  MachineHarness h;
  for (const std::string_view header : {kKeyHeader, kKeyLimitsHeader}) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        h.CreateQueue("q", WithFlowControl("rate=1/s", {}, header)).status()));
  }
}

TEST(Flows, AUserAgentIsShortAndPrintable) {
  MachineHarness h;
  const auto update = [&h](const std::string& name) {
    return h.UpdateQueue("q", WithFlowControl("user-agent=" + name, {}, kQueueOptionsHeader)).ok();
  };
  EXPECT_TRUE(update(std::string(200, '~')));
  for (const std::string& name : {std::string(201, 'a'), std::string(), std::string("\xc3\xbc")})
    EXPECT_FALSE(update(name)) << name;
}

}  // namespace
}  // namespace sluice::core::flows_test
