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

TEST(Flows, OneDestinationAtATimeNeedsNoTurns) {
  MachineHarness h;
  ASSERT_TRUE(h.CreateQueue("q", {.max_concurrent_dispatches = 20}).ok());
  for (const char* key : {"old", "new"}) {
    Add(h, key, 20);
    h.Settle();
    EXPECT_EQ(h.open().size(), 20u);
    RespondTo(h, key);
  }
  EXPECT_FALSE(h.machine().GetQueue(testing::TestQueue("q"))->takes_turns);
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
  EXPECT_EQ(h.open().size(), 90u);
  EXPECT_TRUE(StatsOf(h).is_stalled);

  // A receiver that hangs on most requests gains nothing from the few that it answers.
  h.Finish(h.open().back().id, {.kind = AttemptOutcome::Kind::kTimedOut});
  h.Settle();
  h.Respond(h.open().back().id, 200);
  h.Settle();
  EXPECT_EQ(h.open().size(), 90u);

  Add(h, "responds", 100);
  h.Settle();
  for (const std::size_t expected : {1u, 2u, 4u, 8u, 10u, 10u}) {
    EXPECT_EQ(OpenOf(h, "responds").size(), expected);
    RespondTo(h, "responds");
  }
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
    h.Settle();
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

TEST(Flows, AnOldClusterFormatStoresNothingNew) {
  MachineHarness h;
  h.machine().AllowFlowRecords(false);
  EXPECT_TRUE(absl::IsFailedPrecondition(h.CreateQueue("q", WithFlowControl("on")).status()));
  EXPECT_FALSE(h.CreateQueue("q", WithFlowControl("off"))->has_options);
  ASSERT_TRUE(h.UpdateQueue("q", WithFlowControl("")).ok());
  Add(h, "a");
  Add(h, "b");
  ASSERT_TRUE(h.ResumeQueue("q").ok());
  ASSERT_TRUE(h.PurgeQueue("q").ok());
  const auto& records = h.ledger().queues().begin()->second;
  EXPECT_EQ(records.counters.last_ticket, 0u);
  EXPECT_EQ(records.first_flow, FlowRecord{});
}

TEST(Flows, TheDeadlineOfTheQueueIsOnlyADefault) {
  MachineHarness h;
  EXPECT_FALSE(h.CreateQueue("q", WithFlowControl("deadline=14s", {}, kQueueOptionsHeader)).ok());
  ASSERT_TRUE(h.CreateQueue("q", WithFlowControl("deadline=15s", {}, kQueueOptionsHeader)).ok());
  EXPECT_EQ(h.CreateTask("q", {.has_default_deadline = true})->body->dispatch_deadline,
            absl::Seconds(15));
  EXPECT_EQ(h.CreateTask("q")->body->dispatch_deadline, absl::Minutes(10));
}

}  // namespace
}  // namespace sluice::core::flows_test
