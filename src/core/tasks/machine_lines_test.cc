// SPDX-License-Identifier: Apache-2.0
//
// Examples of the lines in which keys without a recent success wait for their host. The simulation
// in sim/isolation checks in general that they neither stall a queue nor delay other hosts.

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

namespace sluice::core::lines_test {
namespace {

using testing::MachineHarness;
using Reason = Wait::Reason;

constexpr std::size_t kSmallCacheBytes = 100'000;

/// Creates a task for each of the keys HOST-0, HOST-1 and so on, and returns the id of the last.
std::string AddKeys(MachineHarness& h, const std::string& host, int count, int first = 0) {
  std::string id;
  for (int n = first; n < first + count; ++n) {
    NewTask task = testing::TaskWithKey(fmt::format("{}-{}", host, n));
    task.request.url = "http://" + host;
    id = h.CreateTask("q", task)->body->task_id;
  }
  return id;
}

/// Responds to all attempts every 10 ms, and returns the URLs that they went to.
std::vector<std::string> Serve(MachineHarness& h, Duration span, const AttemptOutcome& outcome) {
  std::vector<std::string> urls;
  for (const Time end = h.now() + span; h.now() < end;) {
    h.RunFor(absl::Milliseconds(10));
    while (!h.open().empty()) {
      urls.push_back(h.open().front().task.body->request.url);
      h.Finish(h.open().front().id, outcome);
    }
  }
  h.ledger().Check();
  EXPECT_TRUE(h.machine().Verify().ok()) << h.machine().Verify();
  return urls;
}

Reason ReasonOf(MachineHarness& h, const std::string& id) {
  return h.ExplainTask("q", id)->waits.at(0).reason;
}

QueueStats StatsOf(MachineHarness& h) {
  return *h.machine().Stats(testing::TestQueue("q"), h.now());
}

TEST(Lines, HostsTakeTurnsWhateverTheNumberOfTheirKeys) {
  MachineHarness h({.flow_cache_bytes = kSmallCacheBytes});
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q", {.max_dispatches_per_second = 100, .max_burst_size = 1}).ok());
  const std::string last = AddKeys(h, "many", 3000);
  AddKeys(h, "few", 50);
  const auto urls = Serve(h, absl::Seconds(1), {.http_status = 200});
  EXPECT_NEAR(static_cast<double>(std::ranges::count(urls, "http://few")), 50, 2);
  EXPECT_EQ(ReasonOf(h, last), Reason::kRate);
  Serve(h, absl::Seconds(30), {.http_status = 200});
  EXPECT_EQ(StatsOf(h).task_count, 0u);
}

TEST(Lines, ALongLineContinuesAfterARestartWithoutBeingRewritten) {
  MachineHarness h({.flow_cache_bytes = kSmallCacheBytes});
  h.DisableLedgerChecks();
  h.ledger().MakeReadsCold();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.PurgeQueue("q").ok());
  const Time created = h.now();
  AddKeys(h, "many", 3000);
  h.machine().EvictFlows();
  const auto& turns = h.ledger().queues().begin()->second.turns;
  const Turn last = *turns.rbegin();
  h.SkipTo(created + absl::Minutes(5));
  EXPECT_EQ(StatsOf(h).next_schedule_time, created);

  h.Restart();
  AddKeys(h, "new", 1);
  const auto urls = Serve(h, absl::Milliseconds(100), {.http_status = 200});
  EXPECT_EQ(std::ranges::count(urls, "http://new"), 1);
  EXPECT_TRUE(turns.contains(last));
  EXPECT_EQ(StatsOf(h).next_schedule_time, created);
  Serve(h, absl::Seconds(6), {.http_status = 200});
  EXPECT_EQ(StatsOf(h).task_count, 0u);
}

TEST(Lines, TheStoredTurnsOfEarlierReleasesAreSent) {
  MachineHarness h({.flow_cache_bytes = 0});
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.PauseQueue("q").ok());
  AddKeys(h, "host", 3);
  // They stored a key that had left a wait list in 1970, and deferred the keys that did not fit.
  const auto& [queue, records] = *h.ledger().queues().begin();
  for (const auto& [key, time] :
       {std::pair("host-1", FromMicros(3)), std::pair("host-2", h.now() + absl::Minutes(50))}) {
    FlowRecord flow = records.flows.at(key);
    h.ledger().EraseTurn(queue, flow.turn);
    flow.turn.time = time;
    flow.is_delayed = time > h.now();
    h.ledger().PutTurn(queue, flow.turn, key);
    h.ledger().PutFlow(queue, flow);
  }
  QueueCounters counters = records.counters;
  counters.delayed_flow_count = 1;
  h.ledger().PutCounters(queue, counters);
  h.Restart();
  ASSERT_TRUE(h.ResumeQueue("q").ok());
  EXPECT_EQ(Serve(h, absl::Seconds(1), {.http_status = 200}).size(), 3u);
}

TEST(Lines, ScheduledKeysAreSortedQuicklyEvenInASlowQueue) {
  MachineHarness h({.flow_cache_bytes = kSmallCacheBytes});
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q", {.max_dispatches_per_second = 10, .max_burst_size = 1}).ok());
  for (int n = 0; n < 5000; ++n) {
    NewTask task = testing::TaskWithKey(std::to_string(n));
    task.schedule_time = h.now() + absl::Seconds(1);
    ASSERT_TRUE(h.CreateTask("q", task).ok());
  }
  h.SkipTo(h.now() + absl::Seconds(2));
  AddKeys(h, "new", 1);
  const auto urls = Serve(h, absl::Seconds(1), {.http_status = 200});
  EXPECT_EQ(std::ranges::count(urls, "http://new"), 1);
}

TEST(Lines, AThrottledHostGetsAnAttemptEachSecondWhateverItsRetryAfter) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  AddKeys(h, "busy", 2000);
  const AttemptOutcome overloaded{.http_status = 429, .retry_after = absl::Hours(1)};
  Serve(h, absl::Seconds(15), overloaded);
  EXPECT_EQ(Serve(h, absl::Seconds(10), overloaded).size(), 10u);
  EXPECT_EQ(ReasonOf(h, AddKeys(h, "busy", 1, 2000)), Reason::kKeyThrottled);
  EXPECT_EQ(StatsOf(h).keys.are_all_throttled, true);

  const std::size_t first = Serve(h, absl::Seconds(2), {.http_status = 200}).size();
  EXPECT_TRUE(first > 2 && first < 100) << "the rate rises step by step, but is " << first;
  ASSERT_TRUE(h.ResumeQueue("q").ok());
  EXPECT_GE(Serve(h, absl::Seconds(1), {.http_status = 200}).size(), 500u);
}

TEST(Lines, AThrottledHostTakesItsNewestItsOldestAndItsFailedKeysInTurn) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  AddKeys(h, "down", 3000);
  Serve(h, absl::Seconds(15), {.http_status = 503});
  int retries = 0;
  int newest_keys = 0;
  for (int second = 0; second < 8; ++second) {
    const std::string newest = AddKeys(h, "down", 1, 3000 + second);
    h.RunFor(absl::Seconds(1));
    ASSERT_EQ(h.open().size(), 1u);
    const Task& task = h.open().front().task;
    if (task.progress.dispatch_count > 1) ++retries;
    if (task.body->task_id == newest) ++newest_keys;
    h.RespondFirst(503);
  }
  EXPECT_EQ(retries, 2);
  EXPECT_EQ(newest_keys, 4);
}

TEST(Lines, ABrokenEndpointDoesNotStarveAnotherOnTheSameHost) {
  for (const int outage_steps : {0, 2000}) {
    MachineHarness h;
    h.DisableLedgerChecks();
    ASSERT_TRUE(h.CreateQueue("q").ok());
    int waiting = 0;  // of the even keys, which work after the outage
    for (int step = 0; step < 6000; ++step) {
      if (step % 16 == 0) {
        AddKeys(h, "shop", 2, step);
        ++waiting;
      }
      h.RunFor(absl::Milliseconds(10));
      while (!h.open().empty()) {
        const char digit = h.open().front().task.body->request.headers[0].value.back();
        const bool works = step >= outage_steps && (digit - '0') % 2 == 0;
        h.RespondFirst(works ? 200 : 503);
        if (works) --waiting;
      }
    }
    EXPECT_LT(waiting, outage_steps == 0 ? 3 : 100) << outage_steps;
  }
}

TEST(Lines, AQueueWhoseOnlyHostIsThrottledSaysSo) {
  MachineHarness h({.flow_cache_bytes = kSmallCacheBytes});
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  AddKeys(h, "host", 3000);
  Serve(h, absl::Seconds(1), {.http_status = 200});
  EXPECT_FALSE(StatsOf(h).keys.are_all_throttled);
  Serve(h, absl::Seconds(30), {.http_status = 503, .retry_after = absl::Minutes(5)});
  EXPECT_TRUE(StatsOf(h).keys.are_all_throttled);
  EXPECT_EQ(StatsOf(h).effective_rate, 1);
}

TEST(Lines, AHostWithARecentSuccessNeedsNoSecondProbeAfterLosingSomeRequests) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  AddKeys(h, "works", 1);
  Serve(h, absl::Milliseconds(10), {.http_status = 200});
  AddKeys(h, "works", 3, 1);
  AddKeys(h, "hangs", 1000);
  h.RunFor(absl::Seconds(10));
  ASSERT_EQ(h.open().size(), 825u) << "four fifths, and all second probes";
  AddKeys(h, "works", 1, 4);
  h.Settle();
  EXPECT_EQ(h.open().size(), 826u);
}

TEST(Lines, KeysThatBypassTheLineDoNotAllRecoverAtOnce) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  for (int round = 0; round < 300; ++round) AddKeys(h, "host", 30);
  int load = 0;
  for (int step = 0; step < 4000; ++step) {  // the host serves one request in 20 ms
    h.RunFor(absl::Milliseconds(10));
    for (bool serves = step % 2 == 0; !h.open().empty(); serves = false) {
      h.RespondFirst(serves ? 200 : 429);
      if (step >= 3000) ++load;
    }
  }
  EXPECT_LT(load / 10, 75);
}

TEST(Lines, AStatusThatConcernsOneCustomerDoesNotThrottleItsHost) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  AddKeys(h, "shared", 2000);
  Serve(h, absl::Seconds(3), {.http_status = 404});
  EXPECT_GE(Serve(h, absl::Seconds(1), {.http_status = 404}).size(), 500u);
}

TEST(Lines, KeysLeaveTheLineOfAHangingHostWhenTheyGoElsewhere) {
  const auto to_elsewhere = std::make_shared<TargetPatch>();
  to_elsewhere->host = "elsewhere";
  const std::vector<std::function<bool(MachineHarness&)>> changes = {
      [](auto& h) { return h.UpdateKey("q", "hangs-150", {.url = "http://elsewhere"}).ok(); },
      [&](auto& h) { return h.UpdateQueue("q", {.targets = to_elsewhere}).ok(); },
      [](auto& h) { return h.UpdateQueue("q", testing::WithFlowControl("off")).ok(); }};
  for (const auto& change : changes) {
    MachineHarness h({.flow_cache_bytes = 0});
    ASSERT_TRUE(h.CreateQueue("q", {.max_concurrent_dispatches = 100}).ok());
    const std::string last = AddKeys(h, "hangs", 200);
    h.RunFor(absl::Seconds(5));
    ASSERT_EQ(h.open().size(), 83u) << "four fifths, and three second probes";
    EXPECT_EQ(ReasonOf(h, last), Reason::kKeyUnresponsive);
    EXPECT_TRUE(StatsOf(h).is_stalled);
    ASSERT_TRUE(change(h));
    h.RunFor(absl::Seconds(1));
    EXPECT_GT(h.open().size(), 83u);
  }
}

TEST(Lines, APausedKeyStepsOutOfItsLine) {
  MachineHarness h({.flow_cache_bytes = 0});
  ASSERT_TRUE(h.CreateQueue("q", {.max_dispatches_per_second = 100, .max_burst_size = 1}).ok());
  AddKeys(h, "host", 20);
  h.machine().EvictFlows();
  ASSERT_TRUE(h.UpdateKey("q", "host-5", {.is_paused = true}).ok());
  EXPECT_EQ(Serve(h, absl::Seconds(1), {.http_status = 200}).size(), 19u);
  ASSERT_TRUE(h.UpdateKey("q", "host-5", {.is_paused = false}).ok());
  EXPECT_EQ(Serve(h, absl::Seconds(1), {.http_status = 200}).size(), 1u);
}

TEST(Lines, BeyondTheLimitOfLinesKeysTakeTheirOwnTurns) {
  MachineHarness h;
  h.DisableLedgerChecks();
  ASSERT_TRUE(h.CreateQueue("q").ok());
  for (int host = 0; host < 10'100; ++host) AddKeys(h, std::to_string(host), 1);
  const auto& turns = h.ledger().queues().begin()->second.turns;
  // The first flow has a line too, but no stored turn.
  EXPECT_EQ(
      std::ranges::count_if(turns, [](const Turn& turn) { return turn.time < absl::UnixEpoch(); }),
      9999);
  EXPECT_EQ(Serve(h, absl::Seconds(21), {.http_status = 200}).size(), 10'100u);
}

TEST(Lines, AFloodEvictsRegularCustomersLastAndWithinTheBoundOfTheCache) {
  for (const int customers : {10, 300}) {
    MachineHarness h({.flow_cache_bytes = kSmallCacheBytes});
    h.DisableLedgerChecks();
    ASSERT_TRUE(h.CreateQueue("q").ok());
    for (int n = 0; n < 2 * customers; ++n) {
      AddKeys(h, "host", 1, n / 2);
      Serve(h, absl::Milliseconds(10), {.http_status = 200});
    }
    AddKeys(h, "host", 3000, 1000);
    h.Settle();
    const std::string early = AddKeys(h, "host", 1, 1);
    const std::string late = AddKeys(h, "host", 1, customers - 1);
    Serve(h, absl::Milliseconds(100), {.http_status = 200});
    EXPECT_FALSE(h.GetTask("q", late).ok());
    EXPECT_EQ(h.GetTask("q", early).ok(), customers == 300) << "the cache holds about 70 flows";
  }
}

TEST(Lines, ADeferredKeyHasAReasonToWaitEvenAfterItsEviction) {
  for (const std::size_t cache_bytes : {kSmallCacheBytes, std::size_t{0}}) {
    MachineHarness h({.flow_cache_bytes = cache_bytes});
    ASSERT_TRUE(h.CreateQueue("q").ok());
    AddKeys(h, "slow", 2);
    h.RunFor(absl::Seconds(2));
    h.machine().WindDown();  // which defers the keys of a slow host
    const std::string id = AddKeys(h, "slow", 1, 2);
    h.Settle();
    EXPECT_EQ(ReasonOf(h, id), Reason::kTurn) << cache_bytes;
  }
}

}  // namespace
}  // namespace sluice::core::lines_test
