// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "base/sluice_headers.h"
#include "core/tasks/attempts/past_attempts.h"
#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

// What the machine keeps for operators: the details of failed attempts, and a queue's activity.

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

void EndNextAttempt(MachineHarness& h, const AttemptOutcome& outcome) {
  h.RunFor(absl::Seconds(1));
  ASSERT_EQ(h.open().size(), 1U);
  h.Finish(h.open().front().id, outcome);
}

std::string TextOf(const SharedText& text) { return text == nullptr ? "" : *text; }

/// Returns a failure whose URL and error are one of a few, so that they often repeat.
AttemptOutcome RandomFailure(std::mt19937& random) {
  AttemptOutcome outcome{.url = fmt::format("http://user:secret@h{}/{}", random() % 3,
                                            std::string(random() % 2 * 1000, 'p'))};
  if (random() % 3 == 0) {
    outcome.http_status = 500;
    outcome.response = std::make_shared<const KeptResponse>(KeptResponse{.body = "down"});
  } else {
    outcome.kind = AttemptOutcome::Kind::kConnectionFailed;
    outcome.message = std::string(1 + random() % 4 * 100, 'e');
  }
  return outcome;
}

void ExpectKeptFailure(const PastAttempt& kept, const AttemptOutcome& outcome) {
  EXPECT_EQ(kept.http_status, outcome.http_status);
  EXPECT_EQ(TextOf(kept.url), "http://" + outcome.url.substr(outcome.url.find('@') + 1, 2));
  EXPECT_EQ(TextOf(kept.error).size(), std::min(outcome.message.size(), kKeptErrorBytesMax));
  EXPECT_EQ(kept.response, nullptr);
}

TEST(MachineActivity, TheHistoryKeepsTheFirstAndTheLatestFailuresWithinLimits) {
  for (unsigned seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    TaskLimits limits;
    limits.dead_letters_max = seed % 2;
    MachineHarness h(limits);
    CreateQueue(h, 100);
    ASSERT_TRUE(h.CreateTask("q", {.task_id = "t"}).ok());
    std::vector<AttemptOutcome> expected;
    for (unsigned i = 0; i < seed; ++i) {
      if (expected.size() == kFailuresInHistoryMax) expected.erase(expected.begin() + 1);
      EndNextAttempt(h, expected.emplace_back(RandomFailure(random)));
    }
    EXPECT_LE(DetailBytesOf(h.GetTask("q", "t")->progress),
              kFailuresInHistoryMax * (kKeptUrlBytesMax + kKeptErrorBytesMax) + 4);
    EndNextAttempt(h, {.http_status = 200});
    const std::vector<PastAttempt>& failures = h.history().at(0).failures;
    ASSERT_EQ(failures.size(), expected.size());
    for (std::size_t i = 0; i < failures.size(); ++i) ExpectKeptFailure(failures[i], expected[i]);
  }
}

TEST(MachineActivity, ASuccessKeepsItsUrlOnlyIfTheDestinationDoesNotNameItsHost) {
  MachineHarness h;
  CreateQueue(h, 1);
  for (const auto& [sent, kept] : {std::pair("http://h/own", ""), std::pair("http://h:80/x", ""),
                                   std::pair("http://h:8/x", "http://h:8")}) {
    ASSERT_TRUE(h.CreateTask("q", {.request = {.url = "http://h/own"}}).ok());
    EndNextAttempt(h, {.http_status = 200, .url = sent});
    EXPECT_EQ(h.history().back().sent_url, kept);
    EXPECT_TRUE(h.history().back().failures.empty());
  }
}

TEST(MachineActivity, DeadLettersAndTheHistoryKeepTheDetailsOfAttempts) {
  MachineHarness h;
  const QueuePatch settings = testing::WithFlowControl(
      "history=full no-retry=410", {.min_backoff = absl::Seconds(1)}, kQueueOptionsHeader);
  ASSERT_TRUE(h.CreateQueue("q", settings).ok());
  for (const std::int32_t last_status : {410, 200}) {
    ASSERT_TRUE(h.CreateTask("q").ok());
    EndNextAttempt(h, {.kind = AttemptOutcome::Kind::kTimedOut, .message = "late"});
    EndNextAttempt(h, {.http_status = last_status, .url = "http://h/new"});
  }
  const TaskProgress progress = h.ListDeadLetters("q", {})->letters.at(0).task.progress;
  EXPECT_GT(DetailBytesOf(progress), 0U);
  EXPECT_TRUE(progress.has_final_status);
  EXPECT_TRUE(h.history().at(0).has_final_status);
  EXPECT_EQ(h.history().at(1).failures.size(), 1U);
  EXPECT_EQ(h.history().at(1).sent_url, "http://h/new");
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

TEST(MachineActivity, TheHistoryKeepsARequestOnlyIfTheQueueAsksForIt) {
  for (const std::string option : {"", "history=basic", "history=full"}) {
    MachineHarness h;
    ASSERT_TRUE(h.CreateQueue("q", testing::WithFlowControl(option, {}, kQueueOptionsHeader)).ok());
    for (const char* id : {"done", "deleted"}) ASSERT_TRUE(h.CreateTask("q", {.task_id = id}).ok());
    ASSERT_TRUE(h.DeleteTask("q", "deleted").ok());
    h.Settle();
    h.RespondFirst(200);
    ASSERT_EQ(h.history().size(), 2U);
    for (const HistoryEntry& entry : h.history())
      EXPECT_EQ(entry.body != nullptr, option == "history=full") << option;
  }
}

TEST(MachineActivity, EachOfItsLimitsTurnsTheHistoryOff) {
  for (const TaskLimits& limits : {TaskLimits{.history_retention = absl::ZeroDuration()},
                                   TaskLimits{.history_bytes_max = 0}}) {
    MachineHarness h(limits);
    ASSERT_TRUE(h.CreateQueue("q", {.max_attempts = 1}).ok());
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(h.CreateTask("q").ok());
    h.Settle();
    h.RespondFirst(200);
    h.RespondFirst(500);
    ASSERT_TRUE(h.PurgeQueue("q").ok());
    EXPECT_TRUE(h.history().empty());
  }
}

TEST(MachineActivity, AnEventReportsEachExhaustedTaskAndWhetherItWasKept) {
  for (const std::size_t letters_max : {0U, 1U}) {
    MachineHarness h({.dead_letters_max = letters_max});
    ASSERT_TRUE(h.CreateQueue("q", testing::WithFlowControl("events=topic", {.max_attempts = 1},
                                                            kQueueOptionsHeader))
                    .ok());
    const Sequence sequence = h.CreateTask("q", {.task_id = "t"})->body->sequence;
    h.Settle();
    h.RespondFirst(404);
    ASSERT_EQ(h.events().size(), 1U);
    EXPECT_EQ(h.events()[0].task_id, "t");
    EXPECT_EQ(h.events()[0].http_status, 404);
    EXPECT_EQ(h.events()[0].last.message, "") << "it may name a host";
    EXPECT_EQ(h.events()[0].sequence, letters_max == 0 ? 0 : sequence);
  }
}

}  // namespace
}  // namespace sluice::core::activity_test
