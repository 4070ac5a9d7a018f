// SPDX-License-Identifier: Apache-2.0
#include "dispatch/local_failures.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

namespace sluice::dispatch::local_failures_test {
namespace {

using absl::Minutes;
using absl::Seconds;
using absl::ZeroDuration;

TEST(LocalFailures, EachCauseHasItsOwnAgeUntilItClears) {
  const env::MonotonicTime begin{std::chrono::hours(1)};
  const env::MonotonicTime later = begin + std::chrono::hours(5);
  LocalFailures failures;
  EXPECT_EQ(failures.NoteAndGetAge(LocalCause::kHttpsProxy, begin), ZeroDuration());
  failures.Cleared(LocalCause::kHttpProxy);
  EXPECT_EQ(failures.NoteAndGetAge(LocalCause::kHttpsProxy, later), absl::Hours(5));
  EXPECT_EQ(failures.NoteAndGetAge(LocalCause::kToken, later), ZeroDuration());
  failures.Cleared(LocalCause::kHttpsProxy);
  EXPECT_EQ(failures.NoteAndGetAge(LocalCause::kHttpsProxy, later), ZeroDuration());
}

TEST(LocalFailures, AttemptsAreRepeatedLessOftenAndCountAfterAnHour) {
  LocalFailures failures;
  const auto delay_at = [&](Duration age) { return failures.Report(LocalCause::kToken, age, ""); };
  EXPECT_EQ(delay_at(ZeroDuration()), Seconds(5));
  EXPECT_EQ(delay_at(Minutes(5)), Seconds(30));
  EXPECT_EQ(delay_at(Minutes(60) - Seconds(1)), Seconds(60));
  EXPECT_EQ(delay_at(Minutes(60)), ZeroDuration());
  EXPECT_THAT(failures.counts(), testing::ElementsAre(0, 4, 0, 0, 0, 0, 0));
}

TEST(LocalFailures, InStrictModeOnlyAMissingSecretDoesNotCount) {
  LocalFailures failures(/*is_strict=*/true, nullptr);
  EXPECT_EQ(failures.Report(LocalCause::kHttpProxy, ZeroDuration(), ""), ZeroDuration());
  EXPECT_EQ(failures.Report(LocalCause::kSigningSecret, ZeroDuration(), ""), Seconds(5));
}

}  // namespace
}  // namespace sluice::dispatch::local_failures_test
