// SPDX-License-Identifier: Apache-2.0
#include "env/backoff.h"

#include <cstdint>
#include <limits>

#include "gtest/gtest.h"

namespace sluice::env {
namespace {

class ConstantRandom final : public Random {
 public:
  explicit ConstantRandom(std::uint64_t bits) : bits_(bits) {}
  std::uint64_t Bits() override { return bits_; }

 private:
  const std::uint64_t bits_;
};

const BackoffPolicy kDoubling{
    .initial = absl::Seconds(1), .max = absl::Seconds(5), .multiplier = 2, .jitter = {1, 1.5}};

TEST(BackoffPolicy, TheDelayGrowsUpToTheMaximum) {
  EXPECT_EQ(kDoubling.Delay(0), absl::Seconds(1));
  EXPECT_EQ(kDoubling.Delay(1), absl::Seconds(1));
  EXPECT_EQ(kDoubling.Delay(3), absl::Seconds(4));
  EXPECT_EQ(kDoubling.Delay(4), absl::Seconds(5));
}

TEST(BackoffPolicy, AnyNumberOfFailuresTakesFewSteps) {
  constexpr std::int64_t kMany = std::numeric_limits<std::int64_t>::max();
  EXPECT_EQ(kDoubling.Delay(kMany), absl::Seconds(5));
  EXPECT_EQ(BackoffPolicy{.initial = absl::ZeroDuration()}.Delay(kMany), absl::ZeroDuration());
  EXPECT_EQ(BackoffPolicy{.max = absl::InfiniteDuration()}.Delay(kMany), absl::InfiniteDuration());
}

TEST(BackoffPolicy, JitterIsAppliedAfterTheMaximum) {
  ConstantRandom lowest(0);
  ConstantRandom middle(std::uint64_t{1} << 63);
  EXPECT_EQ(kDoubling.Delay(9, lowest), absl::Seconds(5));
  EXPECT_EQ(kDoubling.Delay(9, middle), absl::Milliseconds(6250));
}

TEST(Backoff, ResetReturnsToTheInitialDelay) {
  ConstantRandom lowest(0);
  Backoff backoff(kDoubling);
  EXPECT_EQ(backoff.Next(lowest), absl::Seconds(1));
  EXPECT_EQ(backoff.Next(lowest), absl::Seconds(2));
  backoff.Reset();
  EXPECT_EQ(backoff.Next(lowest), absl::Seconds(1));
}

}  // namespace
}  // namespace sluice::env
