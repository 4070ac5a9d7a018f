// SPDX-License-Identifier: Apache-2.0
//
// Consumers with a circuit breaker, behind bad messages and in outages, in simulated time. The
// checker also verifies the order of keys, the leases, and that no attempt is lost without a
// reason.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "parked_messages.h"
#include "sim/consumer/checker.h"
#include "sim/consumer/process.h"
#include "sim/consumer/service.h"
#include "sim/consumer/world.h"

namespace sluice::sim::consumers::pause_test {
namespace {

using Start = Checker::Start;

constexpr int kAlways = std::numeric_limits<int>::max();
constexpr std::size_t kParkedMax = consumer::ParkedMessages::kMessagesMax;

class PauseTest : public testing::Test {
 protected:
  PauseTest() {
    scenario_.has_circuit_breaker = true;
    scenario_.latency_max = absl::Milliseconds(5);
    scenario_.drain = absl::Seconds(10);
    scenario_.settings.backoff = absl::Seconds(1);
  }
  void TearDown() override {
    if (!world_) return;
    for (Process& each : processes_) {
      if (!each.is_stopping()) each.Stop([] {});
    }
    service_->End();
    world_->RunFor(absl::Minutes(1));
    EXPECT_THAT(checker_->failures(), testing::IsEmpty());
  }

  /// Adds messages that fail this often. On an ordered subscription, each key has two.
  void Add(std::size_t count, int failures, Duration published_after = {}) {
    for (std::size_t i = 0; i < count; ++i) {
      Script& script = scenario_.messages.emplace_back();
      script.failures = failures;
      script.duration = absl::Milliseconds(2);
      script.published_after = published_after;
      if (scenario_.is_ordered) script.key = std::to_string((scenario_.messages.size() - 1) / 2);
    }
  }
  /// Creates the subscription with its messages.
  void Begin() {
    world_.emplace(1, Sabotage::kNone, false, [this](Random&) { return scenario_; });
    service_.emplace(&*world_);
    checker_.emplace(&*world_, &*service_);
    service_->CreateResources(scenario_.is_restricted);
    for (std::size_t i = 0; i < scenario_.messages.size(); ++i) {
      world_->At(World::kStart + scenario_.messages[i].published_after,
                 [this, i] { service_->Publish(i); });
    }
    for (int i = 0; i < scenario_.consumers; ++i) StartConsumer();
  }
  void StartConsumer() {
    processes_.emplace_back(&*world_, &*service_, &*checker_, static_cast<int>(processes_.size()));
  }
  void Restart() {
    processes_.back().Stop([this] { StartConsumer(); });
  }
  void RunUntil(Duration elapsed) { world_->RunFor(World::kStart + elapsed - world_->now()); }
  core::SubscriptionStats Stats() { return service_->Stats(); }
  /// The calls from this time on.
  std::vector<Start> StartsSince(Duration elapsed) {
    std::vector<Start> starts = checker_->starts();
    std::erase_if(starts, [&](const Start& each) { return each.time < World::kStart + elapsed; });
    return starts;
  }

  Scenario scenario_;
  std::optional<World> world_;
  std::optional<Service> service_;
  std::optional<Checker> checker_;
  std::deque<Process> processes_;
};

struct Variant {
  const char* name;
  void (*apply)(Scenario&);
};

constexpr Variant kVariants[] = {
    {"Plain", [](Scenario&) {}},
    {"NackDelays", [](Scenario& s) { s.offers_nack_delays = true; }},
    {"OrderedNackDelays", [](Scenario& s) { s.is_ordered = s.offers_nack_delays = true; }},
    {"ManyWorkers", [](Scenario& s) { s.settings.workers = 8; }},
    {"NoPolicy", [](Scenario& s) { s.has_dead_letter_policy = false; }},
    {"UnreadablePolicy", [](Scenario& s) { s.is_restricted = true; }},
    {"Ordered", [](Scenario& s) { s.is_ordered = true; }},
    {"ExactlyOnce", [](Scenario& s) { s.is_exactly_once = true; }},
    {"Batches", [](Scenario& s) { s.settings.batch = 10; }},
    {"DistantService", [](Scenario& s) { s.latency_max = absl::Milliseconds(100); }},
    {"FewHeldMessages", [](Scenario& s) { s.settings.messages_max = 4; }},
    {"LargeMessages",
     [](Scenario& s) {
       s.padding_bytes = 1000;
       s.settings.bytes_max = 100'000;
     }},
};

class PauseVariantTest : public PauseTest, public testing::WithParamInterface<Variant> {
 protected:
  PauseVariantTest() { GetParam().apply(scenario_); }
};

INSTANTIATE_TEST_SUITE_P(, PauseVariantTest, testing::ValuesIn(kVariants),
                         [](const auto& each) { return each.param.name; });

TEST_P(PauseVariantTest, GoodMessagesBehindAThousandBadOnesAreHandledWithinAMinute) {
  Add(1000, kAlways);
  Add(20, 0);
  Begin();
  RunUntil(absl::Minutes(1));
  EXPECT_EQ(Stats().acknowledged, 20);
}

TEST_P(PauseVariantTest, OldFailuresDoNotDelayGoodMessagesAfterARestart) {
  Add(1000, kAlways);
  Add(20, 0, absl::Seconds(61));
  Begin();
  RunUntil(absl::Minutes(1));
  Restart();
  RunUntil(absl::Minutes(2));
  const auto is_good = [](const Start& each) { return each.message >= 1000; };
  EXPECT_EQ(std::ranges::count_if(checker_->starts(), is_good), 20);
}

TEST_P(PauseVariantTest, AnOutageOfTenMinutesCreatesNoDeadLetter) {
  scenario_.outage_end = absl::Minutes(10);
  Add(300, 0);
  Begin();
  RunUntil(absl::Minutes(10) + absl::Seconds(30));
  EXPECT_EQ(Stats().dead_lettered, 0);
  EXPECT_EQ(Stats().backlog, 0);
}

TEST_F(PauseTest, UntriedMessagesStartAtTwentyFiveASecondWhileRetriesWait) {
  scenario_.settings.workers = 8;
  Add(1000, kAlways);
  Begin();
  RunUntil(absl::Seconds(31));
  const std::vector<Start> starts = StartsSince(absl::Seconds(1));
  EXPECT_GE(starts.size(), 30 * 24);
  EXPECT_LE(starts.size(), 30 * 25);
  EXPECT_THAT(starts, testing::Each(testing::Field(&Start::attempt, 1)));
}

TEST_F(PauseTest, WithoutUntriedMessagesOneRetryProbesEveryEightToTenSeconds) {
  Add(100, kAlways);
  Begin();
  RunUntil(absl::Minutes(5));
  const std::vector<Start> probes = StartsSince(absl::Minutes(1));
  ASSERT_GE(probes.size(), 24);
  for (std::size_t i = 1; i < probes.size(); ++i) {
    EXPECT_EQ(probes[i].attempt, 2) << "the probes are spread, and waiting costs no attempt";
    EXPECT_GE(probes[i].time - probes[i - 1].time, absl::Seconds(8));
    EXPECT_LE(probes[i].time - probes[i - 1].time, absl::Seconds(10));
  }
}

TEST_F(PauseTest, ASmallBacklogKeepsItsLastAttemptsForTenMinutes) {
  scenario_.outage_end = absl::Minutes(10);
  Add(10, 0);
  Begin();
  RunUntil(absl::Minutes(10) + absl::Seconds(30));
  EXPECT_EQ(Stats().acknowledged, 10);
}

TEST_F(PauseTest, ALargeBacklogStaysAtTheServiceOnceTheParkingLimitIsReached) {
  scenario_.outage_end = absl::Minutes(10);
  scenario_.settings.workers = 4;
  Add(2 * kParkedMax, 0);
  Begin();
  std::uint64_t leased_max = 0;
  for (int second = 1; second <= 600; ++second) {
    RunUntil(absl::Seconds(second));
    leased_max = std::max(leased_max, Stats().leased);
  }
  EXPECT_GE(leased_max, kParkedMax);
  EXPECT_LE(leased_max, kParkedMax + 100);
  RunUntil(absl::Minutes(11));
  // A probe that finds no room is retried after as long as the pause has lasted.
  EXPECT_LE(Stats().backlog, 50);
  RunUntil(absl::Minutes(21));
  EXPECT_EQ(Stats().acknowledged, 2 * kParkedMax);
}

TEST_F(PauseTest, RetriesKeepTheirContentOnlyUpToTheLimitOfBytes) {
  scenario_.outage_end = absl::Minutes(1);
  scenario_.padding_bytes = 1000;
  scenario_.settings.bytes_max = 50'000;
  Add(300, 0);
  Begin();
  RunUntil(absl::Seconds(30));
  Restart();
  RunUntil(absl::Seconds(90));
  EXPECT_EQ(Stats().acknowledged, 300);
  // The others were redelivered once more.
  const auto kept = std::ranges::count(StartsSince(scenario_.outage_end), 2, &Start::attempt);
  EXPECT_GE(kept, 30);
  EXPECT_LE(kept, 50);
}

TEST_F(PauseTest, WaitingNeverUsesALastAttempt) {
  scenario_.outage_end = absl::Minutes(9);
  scenario_.settings.lease_max = absl::Minutes(1);
  Add(100, 0);
  Begin();
  RunUntil(absl::Minutes(10) + absl::Seconds(30));
  EXPECT_EQ(Stats().acknowledged, 100);
  EXPECT_THAT(StartsSince(scenario_.outage_end), testing::Each(testing::Field(&Start::attempt, 5)));
}

TEST_F(PauseTest, AStopIsQuickAndCostsFailedMessagesNoFurtherAttempt) {
  scenario_.outage_end = absl::Seconds(30);
  Add(300, 0);
  Begin();
  RunUntil(scenario_.outage_end);
  Restart();
  RunUntil(scenario_.outage_end + absl::Seconds(5));
  const std::vector<Start> starts = StartsSince(scenario_.outage_end);
  EXPECT_EQ(starts.size(), 300);
  // Those that failed before the pause had already been redelivered.
  EXPECT_GE(std::ranges::count(starts, 2, &Start::attempt), 300 - 8);
}

TEST_F(PauseTest, QuickRestartsDuringAnOutageDoNotUseUpTheAttemptsOfTheBacklog) {
  scenario_.outage_end = absl::Seconds(5 * 30);
  Add(200, 0);
  Begin();
  for (int restart = 1; restart <= 5; ++restart) {
    RunUntil(absl::Seconds(restart * 30));
    Restart();
  }
  RunUntil(absl::Minutes(5));
  // A new process needs eight failures to notice the outage.
  EXPECT_GE(Stats().acknowledged, 200 - 8);
}

TEST_F(PauseTest, SlowRestartsDuringAnOutageDoNotUseTheLastAttemptsOfTheBacklog) {
  scenario_.outage_end = absl::Minutes(6 * 2);
  Add(1000, 0);
  Begin();
  for (int restart = 1; restart <= 6; ++restart) {
    RunUntil(absl::Minutes(restart * 2));
    Restart();
  }
  RunUntil(absl::Minutes(14));
  EXPECT_GE(Stats().acknowledged, 1000 - 3 * 20);
}

TEST_F(PauseTest, GoodMessagesAreHandledWithinAMinuteAfterEachOfThreeRestarts) {
  Add(1000, kAlways);
  Add(1, 0, absl::Minutes(3) + absl::Seconds(1));
  Begin();
  for (int restart = 1; restart <= 3; ++restart) {
    RunUntil(absl::Minutes(restart));
    Restart();
  }
  RunUntil(absl::Minutes(4));
  EXPECT_EQ(Stats().acknowledged, 1);
}

TEST_F(PauseTest, TheDelayOfARetryPolicyIsWaitedOnce) {
  scenario_.retry_delay_seconds = 60;
  scenario_.outage_end = absl::Seconds(20);
  Add(300, 0);
  Begin();
  RunUntil(absl::Seconds(80));
  EXPECT_EQ(Stats().acknowledged, 300);
}

TEST_F(PauseTest, BadMessagesAtTheFrontDoNotDelayTheEndOfAnOutage) {
  scenario_.outage_end = absl::Seconds(15);
  Add(100, kAlways);
  Add(50, 0);
  Begin();
  RunUntil(absl::Minutes(2));
  EXPECT_EQ(Stats().acknowledged, 50);
}

struct BlockedKeys {
  std::size_t keys = 0;
  int minutes_for_all = 0;
};

class BlockedKeysTest : public PauseTest, public testing::WithParamInterface<BlockedKeys> {};

INSTANTIATE_TEST_SUITE_P(, BlockedKeysTest,
                         testing::Values(BlockedKeys{8, 11}, BlockedKeys{40, 12},
                                         BlockedKeys{200, 15}, BlockedKeys{1000, 30}),
                         [](const auto& each) { return std::to_string(each.param.keys); });

TEST_P(BlockedKeysTest, GoodMessagesBehindABadOneOnEveryKeyRunSoonAfterTenMinutes) {
  scenario_.is_ordered = true;
  scenario_.settings.workers = 4;
  for (std::size_t key = 0; key < GetParam().keys; ++key) {
    Add(1, kAlways);
    Add(1, 0);
  }
  Begin();
  RunUntil(absl::Minutes(10));
  EXPECT_EQ(Stats().dead_lettered, 0);
  RunUntil(absl::Minutes(11));
  const auto is_good = [](const Start& each) { return each.message % 2 == 1; };
  EXPECT_TRUE(std::ranges::any_of(checker_->starts(), is_good));
  RunUntil(absl::Minutes(GetParam().minutes_for_all));
  EXPECT_EQ(Stats().backlog, 0);
  EXPECT_EQ(Stats().dead_lettered, GetParam().keys);
}

TEST_F(PauseTest, ALongOutageStillSpreadsItsProbesOverMessagesThatBlockNoKey) {
  scenario_.outage_end = absl::Minutes(30);
  Add(300, 0);
  Begin();
  RunUntil(absl::Minutes(31));
  EXPECT_EQ(Stats().dead_lettered, 0);
  EXPECT_EQ(Stats().backlog, 0);
}

TEST_F(PauseTest, ALongOutageCostsOrderedMessagesAboutTwoDeadLettersAMinute) {
  scenario_.is_ordered = true;
  scenario_.outage_end = absl::Minutes(30);
  Add(600, 0);
  Begin();
  RunUntil(absl::Minutes(31));
  EXPECT_LE(Stats().dead_lettered, 20 * 5 / 2);
  EXPECT_EQ(Stats().backlog, 0);
}

TEST_F(PauseTest, FailedMessagesComeBackSoonAfterACrash) {
  scenario_.outage_end = absl::Minutes(2);
  Add(300, 0);
  Begin();
  RunUntil(scenario_.outage_end);
  checker_->OnFault(1);
  processes_.back().Crash();
  StartConsumer();
  RunUntil(scenario_.outage_end + absl::Seconds(22));
  EXPECT_GE(Stats().acknowledged, 300 - 8);
  RunUntil(scenario_.outage_end + scenario_.settings.lease + absl::Seconds(2));
  EXPECT_EQ(Stats().acknowledged, 300);
}

TEST_F(PauseTest, SeveralConsumersSurviveAnOutageOfTenMinutes) {
  scenario_.outage_end = absl::Minutes(10);
  scenario_.consumers = 3;
  Add(300, 0);
  Begin();
  RunUntil(absl::Minutes(10) + absl::Seconds(30));
  EXPECT_EQ(Stats().acknowledged, 300);
}

TEST_F(PauseTest, FastFailuresDoNotMakeASlowHandlerHoardMessagesAfterThePause) {
  Add(500, kAlways);
  Add(2000, 0);
  for (std::size_t i = 500; i < scenario_.messages.size(); ++i) {
    scenario_.messages[i].duration = absl::Seconds(2);
  }
  scenario_.settings.backoff = absl::Minutes(5);
  Begin();
  RunUntil(absl::Minutes(1));
  EXPECT_GT(Stats().acknowledged, 10);
  EXPECT_LE(Stats().leased, 500 + 50);
}

}  // namespace
}  // namespace sluice::sim::consumers::pause_test
