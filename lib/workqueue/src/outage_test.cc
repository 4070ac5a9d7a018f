// SPDX-License-Identifier: Apache-2.0
//
// A dispatcher with a circuit breaker, behind bad keys and in outages, in simulated time.

#include "sluice/workqueue/outage.h"

#include <memory>
#include <stop_token>

#include "sluice/env/system.h"
#include "testing/dispatcher_test_base.h"

namespace sluice::workqueue::outage_test {
namespace {

using testing::Each;
using testing::Field;
using testing::SizeIs;

class OutageTest : public DispatcherTestBase {
 protected:
  OutageTest() {
    queue_ = MakeQueue({.backoff_period = absl::Seconds(1)});
    handler_ = [this](const workqueue::Run& run) {
      if (is_down_ && !run.key.starts_with("good")) return Outcome::Failed("down");
      ++done_;
      return Outcome::Done();
    };
  }

  /// Replaces the dispatcher and its breaker, as a new process does.
  void Start(std::int64_t attempts_max = 5, std::size_t shortlist_capacity = 2000) {
    dispatcher_ = MakeDispatcher({.attempts_max = attempts_max,
                                  .shortlist_capacity = shortlist_capacity,
                                  .circuit_breaker = std::make_shared<env::CircuitBreaker>()});
  }
  /// Works like one worker whose runs take no time. `runs_` then has the runs of this span.
  void RunFor(Duration span, Duration page_interval = absl::Seconds(2)) {
    constexpr Duration kStep = absl::Milliseconds(20);
    runs_.clear();
    for (Duration elapsed; elapsed < span; elapsed += kStep) {
      if (elapsed % page_interval == absl::ZeroDuration()) {
        ASSERT_TRUE(dispatcher_->Pass().ok());
        ASSERT_TRUE(dispatcher_->ReadPage().ok());
      }
      while (dispatcher_->RunNext({})) {
      }
      clock_.Advance(kStep);
    }
  }
  std::size_t Count(const std::string& prefix) {
    return bucket_.List({.prefix = prefix})->objects.size();
  }

  std::unique_ptr<Dispatcher> dispatcher_;
  bool is_down_ = true;
  int done_ = 0;
};

TEST_F(OutageTest, UntriedKeysStartAtTwentyFiveASecondWhileRetriesStayQueued) {
  EnqueueMany(0, 500);
  Start();
  RunFor(absl::Seconds(1));
  RunFor(absl::Seconds(10));
  EXPECT_THAT(runs_, SizeIs(250));
  EXPECT_THAT(runs_, Each(Field(&workqueue::Run::attempt, 1)));
  EXPECT_EQ(Count("queued/"), 500);
}

TEST_F(OutageTest, WithoutUntriedKeysOneRetryProbesEveryEightSeconds) {
  EnqueueMany(0, 50);
  Start();
  RunFor(absl::Seconds(30));
  RunFor(absl::Seconds(80));
  EXPECT_THAT(runs_, SizeIs(10));
  EXPECT_THAT(runs_, Each(Field(&workqueue::Run::attempt, 2)));
  is_down_ = false;
  RunFor(absl::Seconds(10));
  EXPECT_EQ(done_, 50);
}

TEST_F(OutageTest, KeysWithASingleAttemptStartOnlyAsProbes) {
  EnqueueMany(0, 100);
  Start(/*attempts_max=*/1);
  RunFor(absl::Seconds(30));
  RunFor(absl::Seconds(80));
  EXPECT_THAT(runs_, SizeIs(10));
}

TEST_F(OutageTest, WithTwoAttemptsUntriedKeysAreSavedAsProbes) {
  EnqueueMany(0, 200);
  Start(/*attempts_max=*/2);
  RunFor(absl::Minutes(10));
  EXPECT_EQ(Count("dead-letter/"), 0);
  is_down_ = false;
  RunFor(absl::Seconds(10));
  EXPECT_EQ(done_, 200);
}

TEST_F(OutageTest, WithTwoAttemptsAGoodKeyBehindAThousandBadOnesRunsWithinAMinute) {
  EnqueueMany(0, 1000);
  MustEnqueue("good", {.priority = -1});
  Start(/*attempts_max=*/2);
  RunFor(absl::Minutes(1));
  EXPECT_EQ(done_, 1);
}

TEST_F(OutageTest, GoodKeysBehindAThousandBadOnesRunWithinAMinuteAlsoAfterARestart) {
  EnqueueMany(0, 1000);
  MustEnqueue("good-1");
  Start();
  RunFor(absl::Minutes(1));
  EXPECT_EQ(done_, 1);
  MustEnqueue("good-2");
  Start();
  RunFor(absl::Seconds(5));
  EXPECT_EQ(done_, 2);
}

TEST_F(OutageTest, RetriesDoNotDisplaceUntriedKeysFromTheShortlist) {
  EnqueueMany(0, 100);
  Start(5, /*shortlist_capacity=*/10);
  RunFor(absl::Seconds(30));
  MustEnqueue("good", {.priority = -1});
  RunFor(absl::Seconds(1));
  EXPECT_EQ(done_, 1);
}

TEST_F(OutageTest, AnOutageOfTenMinutesCreatesNoDeadLetterWithASmallBacklog) {
  EnqueueMany(0, 10);
  Start();
  RunFor(absl::Minutes(10));
  is_down_ = false;
  RunFor(absl::Seconds(10));
  EXPECT_EQ(done_, 10);
}

// The shortlists are all that a dispatcher knows of the queue, so what it runs without reading the
// queue again shows what it had in memory.
TEST_F(OutageTest, AnOutageOfTenMinutesCreatesNoDeadLetterAndKeepsOnlyAShortlistInMemory) {
  constexpr int kCapacity = 200;
  EnqueueMany(0, 1500);
  Start(5, kCapacity);
  RunFor(absl::Minutes(10), /*page_interval=*/absl::Seconds(10));
  EXPECT_EQ(Count("dead-letter/"), 0);
  EXPECT_EQ(Count("in-progress/"), 0);
  is_down_ = false;
  clock_.Advance(absl::Seconds(10));
  while (dispatcher_->RunNext({})) {
  }
  EXPECT_GT(done_, 0);
  EXPECT_LE(done_, 2 * kCapacity);
  RunFor(absl::Minutes(1));
  EXPECT_EQ(done_, 1500);
}

TEST_F(OutageTest, AKeyThatAnotherProcessHasTakenDoesNotUseUpAProbe) {
  EnqueueMany(0, 20);
  Start();
  RunFor(absl::Seconds(30));
  for (int i = 0; i < 19; ++i) ASSERT_TRUE(MustStart(fmt::format("key-{:06}", i)).Complete().ok());
  is_down_ = false;
  RunFor(absl::Seconds(10));
  EXPECT_EQ(done_, 1);
}

TEST(PauseDuringOutages, StartsUntriedKeysAndKeepsRetriesWaiting) {
  const auto breaker = std::make_shared<env::CircuitBreaker>();
  const Handler handler =
      PauseDuringOutages([](const workqueue::Run&) { return Outcome::Failed("down"); }, breaker);
  // The pause begins in the future, so that no probe is due however slowly this test runs.
  ASSERT_TRUE(breaker->Pause("down", env::After(env::SteadyClock().Now(), absl::Hours(1))));
  breaker->Refund(env::CircuitBreaker::Admission::kUntried, env::SteadyClock().Now());
  std::stop_source stop;
  stop.request_stop();
  EXPECT_EQ(handler({.key = "a", .attempt = 2, .stop = stop.get_token()}).reason,
            "stopped during a pause");
  EXPECT_EQ(handler({.key = "b", .attempt = 1, .stop = stop.get_token()}).reason, "down");
}

}  // namespace
}  // namespace sluice::workqueue::outage_test
