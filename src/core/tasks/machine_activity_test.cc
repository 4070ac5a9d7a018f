// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/tasks/testing/machine_harness.h"

// What the machine keeps for operators: responses of failed attempts, and a queue's activity.

namespace sluice::core::activity_test {
namespace {

using testing::MachineHarness;
using testing::TestQueue;

void CreateQueue(MachineHarness& h, std::int32_t max_attempts) {
  ASSERT_TRUE(h.CreateQueue("q", {.max_attempts = max_attempts,
                                  .min_backoff = absl::Seconds(1),
                                  .max_backoff = absl::Seconds(1)})
                  .ok());
}

void Fail(MachineHarness& h, const std::string& body) {
  h.RunFor(absl::Seconds(1));
  ASSERT_EQ(h.open().size(), 1U);
  h.Finish(h.open().front().id,
           {.http_status = 422,
            .response = std::make_shared<const KeptResponse>(KeptResponse{.body = body})});
}

/// The bodies of the responses, with `-` for an attempt without one.
std::string Bodies(const TaskProgress& progress) {
  std::string bodies;
  for (const PastAttempt& attempt : progress.past) {
    bodies += attempt.response != nullptr ? attempt.response->body : "-";
  }
  return bodies;
}

TEST(MachineActivity, ATaskKeepsItsFirstAndItsLatestResponses) {
  MachineHarness h;
  CreateQueue(h, 100);
  ASSERT_TRUE(h.CreateTask("q", {.task_id = "t"}).ok());
  for (const char body : std::string("aabbacdefghi")) Fail(h, {body});
  EXPECT_EQ(Bodies(h.GetTask("q", "t")->progress), "aabbacdefghi");
  Fail(h, "j");
  EXPECT_EQ(Bodies(h.GetTask("q", "t")->progress), "aa--acdefghij");
  Fail(h, "k");
  EXPECT_EQ(Bodies(h.GetTask("q", "t")->progress), "aa--acdefghijk")
      << "the first is also the fifth";
  Fail(h, "l");
  EXPECT_EQ(Bodies(h.GetTask("q", "t")->progress), "aa--a-defghijkl");
}

TEST(MachineActivity, ResponsesCountTowardsTheSizeOfADeadLetterOnce) {
  MachineHarness h;
  CreateQueue(h, 3);
  ASSERT_TRUE(h.CreateTask("q", {.task_id = "t"}).ok());
  for (int i = 0; i < 3; ++i) Fail(h, std::string(1000, 'x'));
  EXPECT_EQ(Bodies(h.ListDeadLetters("q", {})->letters.at(0).task.progress).size(), 3000U);
  const QueueStats stats = *h.machine().Stats(TestQueue("q"), h.now());
  EXPECT_EQ(stats.dead_letter_bytes / 1000, 1U);
  EXPECT_EQ(stats.activity.exhausted, 1U);
}

TEST(MachineActivity, ResponsesAreKeptAlsoWithoutDeadLetters) {
  TaskLimits limits;
  limits.dead_letters_max = 0;
  MachineHarness h(limits);
  CreateQueue(h, 3);
  ASSERT_TRUE(h.CreateTask("q", {.task_id = "t"}).ok());
  Fail(h, "a");
  EXPECT_EQ(Bodies(h.GetTask("q", "t")->progress), "a");
}

TEST(MachineActivity, AQueueRemembersItsLastCompletedTasksAndItsLastFailure) {
  MachineHarness h;
  CreateQueue(h, 1);
  for (int i = 0; i < 130; ++i) {
    ASSERT_TRUE(h.CreateTask("q", {.task_id = "t" + std::to_string(i),
                                   .request = {.url = "http://h/" + std::string(300, 'p')}})
                    .ok());
    h.Settle();
    h.RunFor(absl::Seconds(1));
    h.RespondFirst(i == 5 || i == 120 ? 422 : 204);
  }
  const std::vector<CompletedTask> completed = *h.machine().CompletedTasks(TestQueue("q"));
  ASSERT_EQ(completed.size(), kCompletedTasksMax);
  EXPECT_EQ(completed.front().task_id, "t129");
  EXPECT_EQ(completed.back().task_id, "t29");
  EXPECT_EQ(completed.front().url.size(), kCompletedUrlBytesMax);
  EXPECT_EQ(completed.front().latency, absl::Seconds(1));
  EXPECT_EQ(completed.front().http_status, 204);

  const ActivityStats activity = h.machine().Stats(TestQueue("q"), h.now())->activity;
  EXPECT_EQ(activity.created, 130U);
  EXPECT_EQ(activity.succeeded, 128U);
  EXPECT_EQ(activity.failed, 2U);
  EXPECT_EQ(activity.latency_total, absl::Seconds(130));
  EXPECT_EQ(activity.recent_attempts, kRecentAttemptsMax);
  EXPECT_EQ(activity.recent_failures, 1);
  EXPECT_EQ(activity.last_failure->task_id, "t120");

  h.Restart();
  EXPECT_TRUE(h.machine().CompletedTasks(TestQueue("q"))->empty());
}

}  // namespace
}  // namespace sluice::core::activity_test
