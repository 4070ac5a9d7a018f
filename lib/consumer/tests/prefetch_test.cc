// SPDX-License-Identifier: Apache-2.0
#include "prefetch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace sluice::consumer {
namespace {

using ::testing::ElementsAre;

class PrefetchTest : public ::testing::Test {
 protected:
  /// Runs rounds in which so many calls begin and end together. Returns each new limit.
  std::vector<std::int64_t> Run(int rounds, Duration duration, int calls = 1) {
    std::vector<std::int64_t> limits;
    for (int round = 0; round < rounds; ++round) {
      const env::MonotonicTime begun = now_;
      for (int i = 0; i < calls; ++i) prefetch_->OnBegin(begun);
      now_ = env::After(now_, duration);
      for (int i = 0; i < calls; ++i) {
        const std::int64_t before = prefetch_->limit();
        prefetch_->OnEnd(now_, begun, 1);
        if (prefetch_->limit() != before) limits.push_back(prefetch_->limit());
      }
    }
    return limits;
  }

  env::MonotonicTime now_{std::chrono::hours(1)};
  std::optional<Prefetch> prefetch_{std::in_place, 1000, 1, absl::Seconds(30)};
};

TEST_F(PrefetchTest, BeginsWithOneCallForEachWorker) {
  prefetch_.emplace(1000, 10, absl::Seconds(30));
  prefetch_->SetWorkers(4);
  EXPECT_EQ(prefetch_->limit(), 40);
  prefetch_->SetWorkers(400);
  EXPECT_EQ(prefetch_->limit(), 1000);
}

TEST_F(PrefetchTest, FastCallsReachTheMaximumInAFewSteps) {
  EXPECT_THAT(Run(100'000, absl::Microseconds(5)), ElementsAre(8, 64, 512, 1000));
}

TEST_F(PrefetchTest, SlowCallsGetNothingAheadAlsoWhenManyEndTogether) {
  prefetch_->SetWorkers(64);
  EXPECT_THAT(Run(100, absl::Milliseconds(600), 64), ElementsAre());
}

TEST_F(PrefetchTest, HalfASecondOfWorkIsPrefetched) {
  EXPECT_THAT(Run(10'000, absl::Milliseconds(11)), ElementsAre(8, 46));
}

TEST_F(PrefetchTest, WorkersThatOrderingKeysLeaveIdleDoNotCount) {
  prefetch_->SetWorkers(8);
  EXPECT_THAT(Run(1000, absl::Milliseconds(100), /*calls=*/1), ElementsAre());
}

TEST_F(PrefetchTest, AShortDrainTimeLimitsIt) {
  prefetch_.emplace(1000, 1, absl::Milliseconds(800));
  EXPECT_THAT(Run(10'000, absl::Milliseconds(6)), ElementsAre(8, 17));
  prefetch_.emplace(1000, 1, absl::ZeroDuration());
  EXPECT_THAT(Run(100, absl::Microseconds(5)), ElementsAre());
}

TEST_F(PrefetchTest, ShrinksWhenCallsBecomeSlowAndThenWaitsBeforeItGrows) {
  Run(8 + 8 + 64 + 512 + 1000, absl::Microseconds(5));  // ends with a decision
  ASSERT_EQ(prefetch_->limit(), 1000);
  EXPECT_THAT(Run(1, absl::Seconds(5)), ElementsAre(1));
  EXPECT_THAT(Run(29'000, absl::Milliseconds(1)), ElementsAre());
  EXPECT_THAT(Run(1030, absl::Milliseconds(1)), ElementsAre(8, 64));
}

TEST_F(PrefetchTest, IsStrictUnlessTwoCallsFitIntoTheDrainTime) {
  EXPECT_TRUE(prefetch_->is_strict()) << "nothing is known yet";
  Run(1, absl::Seconds(1));
  EXPECT_FALSE(prefetch_->is_strict());
  Run(3, absl::Seconds(16));
  EXPECT_TRUE(prefetch_->is_strict());
}

}  // namespace
}  // namespace sluice::consumer
