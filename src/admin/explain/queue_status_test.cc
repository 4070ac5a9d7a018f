// SPDX-License-Identifier: Apache-2.0
//
// Tests the status of a queue and its summary, from given statistics.
#include "admin/explain/queue_status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "admin/explain/queue.h"

namespace sluice::admin::queue_status_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class QueueStatusTest : public ::testing::Test {
 protected:
  QueueStatusTest() {
    queue_.config.rate.max_dispatches_per_second = 10;
    stats_.configured_rate = stats_.effective_rate = 10;
    stats_.tokens = 2;
  }

  /// `failures` of the last 20 attempts have failed, the last one just now.
  void Fail(int failures, int http_status = 500) {
    core::QueueFailure failure;
    failure.attempt.end_time = now_;
    failure.attempt.http_status = http_status;
    stats_.activity.last_failure = std::make_shared<const core::QueueFailure>(failure);
    stats_.activity.recent_attempts = 20;
    stats_.activity.recent_failures = failures;
  }
  std::string Member(const char* key, Duration later = absl::ZeroDuration()) const {
    return responses::ToJson(QueueResponse(queue_, stats_, now_ + later))[key].get<std::string>();
  }

  const Time now_ = absl::FromUnixSeconds(1896084000);
  core::Queue queue_;
  core::QueueStats stats_;
};

TEST_F(QueueStatusTest, IsFailingIfMostRecentAttemptsFailedUnlessItIsPaused) {
  stats_.task_count = 5;
  stats_.activity.succeeded = 1'000'000;
  EXPECT_EQ(Member("status"), "HEALTHY");
  Fail(10);
  EXPECT_EQ(Member("status"), "HEALTHY");
  Fail(11);
  EXPECT_EQ(Member("status"), "FAILING");
  EXPECT_EQ(Member("summary"), "11 of its last 20 attempts failed (HTTP 500)");
  queue_.state = core::QueueState::kDisabled;
  EXPECT_EQ(Member("status"), "PAUSED");
}

TEST_F(QueueStatusTest, AQueueIsAtItsRateLimitAlsoJustBeforeAnAttempt) {
  stats_.task_count = 5;
  stats_.tokens = 1.2;
  EXPECT_THAT(Member("summary"), AllOf(HasSubstr("rate limit"), HasSubstr("(now)")));
  stats_.tokens = 2;
  EXPECT_THAT(Member("summary"), HasSubstr("nothing blocks it"));
}

TEST_F(QueueStatusTest, AFewDeadLettersAmongManySuccessesAreHealthy) {
  Fail(20);
  stats_.effective_rate = 5;
  stats_.activity.succeeded = 962;
  stats_.activity.exhausted = 38;
  EXPECT_EQ(Member("status"), "HEALTHY");
  stats_.activity.exhausted = 97;
  EXPECT_EQ(Member("status"), "FAILING");
  stats_.activity.succeeded = 1'000'000;
  stats_.activity.exhausted = kFewExhaustedMax + 1;
  EXPECT_EQ(Member("status"), "FAILING");
}

TEST_F(QueueStatusTest, AnIdleQueueBecomesHealthy) {
  Fail(20);
  stats_.effective_rate = 5;
  EXPECT_EQ(Member("status", kFailureCountsFor - absl::Seconds(1)), "FAILING");
  EXPECT_EQ(Member("status", kFailureCountsFor), "HEALTHY");
  stats_.task_count = 1;
  stats_.next_schedule_time = now_ + absl::Hours(24);
  EXPECT_EQ(Member("status", absl::Hours(1)), "FAILING");
  EXPECT_EQ(Member("status", kFailureCountsWithTasksFor), "HEALTHY");
}

TEST_F(QueueStatusTest, ThrottlingNamesItsSettingWhetherOrNotATaskWaitsForIt) {
  Fail(20, 503);
  stats_.effective_rate = 2.98828;
  for (const double tokens : {0.0, 1.0}) {
    for (const unsigned task_count : {0U, 5U}) {
      stats_.tokens = tokens;
      stats_.task_count = task_count;
      EXPECT_EQ(Member("status"), "THROTTLED");
      EXPECT_THAT(Member("summary"),
                  AllOf(HasSubstr("3.0 of 10.0"), HasSubstr("dispatch.throttle"),
                        HasSubstr("--dispatch-throttle=false"), HasSubstr("HTTP 503")));
    }
  }
  stats_.effective_rate = 0;
  EXPECT_THAT(Member("summary"), HasSubstr("Retry-After"));
}

TEST_F(QueueStatusTest, ThrottledKeysAreNoReasonToTurnThrottlingOff) {
  Fail(20, 503);
  stats_.task_count = 5;
  stats_.keys.throttled = 1;
  EXPECT_EQ(Member("status"), "HEALTHY");
  stats_.keys.are_all_throttled = true;
  stats_.effective_rate = 0.1;
  EXPECT_EQ(Member("status"), "THROTTLED");
  EXPECT_THAT(Member("summary"), ::testing::Not(HasSubstr("dispatch.throttle")));
}

}  // namespace
}  // namespace sluice::admin::queue_status_test
