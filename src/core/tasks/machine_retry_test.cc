// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "core/error_field.h"
#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

// How the outcome of an attempt changes its task.

namespace sluice::core {
namespace {

using ::testing::AllOf;
using ::testing::Ge;
using ::testing::Le;
using testing::MachineHarness;
using testing::TestQueue;
using Kind = AttemptOutcome::Kind;

class MachineRetry : public ::testing::Test {
 protected:
  void CreateQueue(const QueuePatch& settings) { ASSERT_TRUE(h.CreateQueue("q", settings).ok()); }
  void CreateTask(NewTask task = {}) {
    task.task_id = "t";
    ASSERT_TRUE(h.CreateTask("q", std::move(task)).ok());
    h.Settle();
    ASSERT_EQ(h.open().size(), 1u);
  }
  /// Runs until the next attempt and returns its progress. Requires: there is one.
  TaskProgress NextAttempt() {
    while (h.open().empty() && h.ended().empty()) h.RunUntil(h.machine().NextDeadline());
    EXPECT_EQ(h.open().size(), 1u);
    return h.open().empty() ? TaskProgress{} : h.open().front().task.progress;
  }
  TaskProgress Stored() { return h.GetTask("q", "t")->progress; }
  bool IsGone() { return h.GetTask("q", "t").status().code() == absl::StatusCode::kNotFound; }

  MachineHarness h;
};

TEST_F(MachineRetry, IntervalsFollowTheFailureTimes) {
  CreateQueue(
      {.min_backoff = absl::Seconds(10), .max_backoff = absl::Seconds(300), .max_doublings = 3});
  CreateTask();
  for (const int seconds : {10, 20, 40, 80, 160, 240, 300, 300}) {
    h.RunFor(absl::Seconds(2));  // how long the handler takes to fail
    h.RespondFirst(500);
    EXPECT_EQ(Stored().schedule_time, h.now() + absl::Seconds(seconds));
    const TaskProgress sent = NextAttempt();
    EXPECT_EQ(sent.last_attempt->dispatch_time, sent.schedule_time);
  }
}

TEST_F(MachineRetry, JitterShortensEachBackoffByUpToAFifthButNoRetryAfter) {
  const QueuePatch fixed{.min_backoff = absl::Seconds(100), .max_backoff = absl::Seconds(100)};
  CreateQueue(testing::WithFlowControl("jitter", fixed, kQueueOptionsHeader));
  std::set<Duration> backoffs;
  for (int task = 0; task < 10; ++task) {
    const std::string id = h.CreateTask("q")->body->task_id;
    for (int attempt = 0; attempt < 10; ++attempt) {
      NextAttempt();
      h.RespondFirst(500);
      backoffs.insert(h.GetTask("q", id)->progress.schedule_time - h.now());
    }
    ASSERT_TRUE(h.DeleteTask("q", id).ok());
    h.ended().clear();
  }
  EXPECT_EQ(backoffs.size(), 100u);
  EXPECT_THAT(*backoffs.begin(), AllOf(Ge(absl::Seconds(80)), Le(absl::Seconds(82))));
  EXPECT_THAT(*backoffs.rbegin(), AllOf(Ge(absl::Seconds(98)), Le(absl::Seconds(100))));

  CreateTask();
  h.Finish(h.open().front().id, {.http_status = 503, .retry_after = absl::Seconds(100)});
  EXPECT_EQ(Stored().schedule_time, h.now() + absl::Seconds(100));
}

TEST_F(MachineRetry, JitterTakesNoValue) {
  const auto create = [this](const char* options) {
    return h.CreateQueue("q", testing::WithFlowControl(options, {}, kQueueOptionsHeader)).status();
  };
  EXPECT_TRUE(absl::IsInvalidArgument(create("jitter=false")));
  EXPECT_TRUE(create("jitter").ok());
}

TEST_F(MachineRetry, CountersFollowTheRecordedSequence) {
  CreateQueue({});
  CreateTask();
  struct Step {
    int status;
    int execution_count;  // sent with the attempt that gets `status`
    int previous;
  };
  int attempt = 0;
  for (const Step& step : {Step{503, 0, 0}, Step{404, 0, 503}, Step{429, 1, 404}, Step{500, 2, 429},
                           Step{302, 2, 500}, Step{200, 3, 302}}) {
    const TaskProgress sent = NextAttempt();
    ++attempt;
    EXPECT_EQ(sent.dispatch_count, attempt);
    EXPECT_EQ(sent.response_count, step.execution_count);
    EXPECT_EQ(sent.execution_count, step.execution_count);
    EXPECT_EQ(sent.previous_response, step.previous);
    h.RespondFirst(step.status);
  }
  EXPECT_TRUE(IsGone());
}

TEST_F(MachineRetry, ATimeoutCountsNoResponseAndIsReportedAs504) {
  CreateQueue({});
  CreateTask();
  h.Finish(h.open().front().id, {.kind = Kind::kTimedOut});
  const TaskProgress stored = Stored();
  EXPECT_EQ(stored.dispatch_count, 1);
  EXPECT_EQ(stored.response_count, 0);
  EXPECT_EQ(stored.execution_count, 0);
  EXPECT_EQ(stored.previous_response, 504);
  EXPECT_EQ(stored.last_attempt->response_time, h.now());
  EXPECT_EQ(stored.last_attempt->status.code, 4);
}

TEST_F(MachineRetry, AFailedConnectionCountsNoResponseAndIsReportedAs503) {
  CreateQueue({});
  CreateTask();
  h.Finish(h.open().front().id, {.kind = Kind::kConnectionFailed, .message = "refused by peer"});
  const TaskProgress stored = Stored();
  EXPECT_EQ(stored.response_count, 0);
  EXPECT_EQ(stored.previous_response, 503);
  EXPECT_EQ(stored.last_attempt->status.code, 14);
  EXPECT_NE(stored.last_attempt->status.message.find("refused by peer"), std::string::npos);
}

TEST_F(MachineRetry, AStatusHasACodeOfItsOwnOrThatOfItsClass) {
  CreateQueue({.max_attempts = -1});
  CreateTask();
  const std::pair<int, int> cases[] = {{400, 3},  {401, 16}, {403, 7}, {404, 5},  {409, 10},
                                       {416, 11}, {429, 8},  {499, 1}, {501, 12}, {503, 14},
                                       {504, 4},  {405, 9},  {422, 9}, {500, 13}, {502, 13},
                                       {599, 13}, {100, 2},  {302, 2}, {600, 2}};
  for (const auto& [http, code] : cases) {
    NextAttempt();
    h.RespondFirst(http);
    EXPECT_EQ(Stored().last_attempt->status.code, code) << http;
    EXPECT_THAT(Stored().last_attempt->status.message,
                ::testing::EndsWith(fmt::format("({}): HTTP status code {}", code, http)));
  }
}

TEST_F(MachineRetry, AFailedAttemptIsRecordedWithAllItsTimes) {
  CreateQueue({});
  const Time created = h.now();
  CreateTask();
  h.RunFor(absl::Seconds(3));
  h.RespondFirst(503);
  const TaskProgress stored = Stored();
  EXPECT_EQ(stored.first_dispatch_time, created);
  EXPECT_EQ(stored.last_attempt->schedule_time, created);
  EXPECT_EQ(stored.last_attempt->dispatch_time, created);
  EXPECT_EQ(stored.last_attempt->response_time, created + absl::Seconds(3));
  EXPECT_NE(stored.last_attempt->status.code, 0);
}

TEST_F(MachineRetry, AnExhaustedTaskEndsAndItsNameIsReserved) {
  CreateQueue({.max_attempts = 3});
  CreateTask();
  for (int attempt = 1; attempt <= 3; ++attempt) {
    EXPECT_EQ(NextAttempt().dispatch_count, attempt);
    h.RespondFirst(500);
  }
  EXPECT_TRUE(IsGone());
  ASSERT_EQ(h.ended().size(), 1u);
  EXPECT_EQ(h.ended()[0].end, TaskEnd::kExhausted);
  EXPECT_EQ(h.CreateTask("q", {.task_id = "t"}).status().code(), absl::StatusCode::kAlreadyExists);
  h.RunFor(absl::Minutes(30));
  EXPECT_TRUE(h.open().empty());
}

TEST_F(MachineRetry, RetriesContinuePastMaxAttemptsUntilMaxRetryDuration) {
  CreateQueue({.max_attempts = 3,
               .max_retry_duration = absl::Seconds(60),
               .min_backoff = absl::Seconds(1),
               .max_backoff = absl::Seconds(1)});
  const Time first = h.now();
  CreateTask();
  int attempts = 1;
  for (;;) {
    h.RespondFirst(500);
    while (h.open().empty() && h.ended().empty()) h.RunUntil(h.machine().NextDeadline());
    if (!h.ended().empty()) break;
    ++attempts;
  }
  EXPECT_EQ(h.ended()[0].end, TaskEnd::kExhausted);
  EXPECT_EQ(h.now(), first + absl::Seconds(60)) << "the failure at the limit is final";
  EXPECT_EQ(attempts, 61);
}

TEST_F(MachineRetry, ARetryThatIsDueAfterMaxRetryDurationIsStillMade) {
  CreateQueue({.max_attempts = -1,
               .max_retry_duration = absl::Seconds(3),
               .min_backoff = absl::Seconds(2),
               .max_backoff = absl::Seconds(2)});
  CreateTask();
  for (int attempt = 0; attempt < 2; ++attempt) {
    h.RespondFirst(500);
    h.Restart();
    h.RunFor(absl::Seconds(2));
    ASSERT_EQ(h.open().size(), 1u) << attempt;
  }
  h.RespondFirst(500);
  EXPECT_TRUE(IsGone());
}

TEST_F(MachineRetry, WithoutAnyLimitRetriesContinueUntilTheTaskExpires) {
  CreateQueue({.max_attempts = -1});
  const Time created = h.now();
  CreateTask();
  while (h.ended().empty()) {
    h.RespondFirst(500);
    while (h.open().empty() && h.ended().empty()) h.RunUntil(h.machine().NextDeadline());
  }
  EXPECT_EQ(h.ended()[0].end, TaskEnd::kExpired);
  EXPECT_EQ(h.now(), created + kTaskTtlDefault);
}

TEST_F(MachineRetry, ATasksOwnSettingsReplaceTheQueues) {
  CreateQueue({.max_attempts = 100});
  CreateTask({.retry = RetryConfig{.max_attempts = 2, .min_backoff = absl::Seconds(9)}});
  h.RespondFirst(500);
  EXPECT_EQ(Stored().schedule_time, h.now() + absl::Seconds(9));
  NextAttempt();
  h.RespondFirst(500);
  EXPECT_TRUE(IsGone());
}

TEST_F(MachineRetry, UnsetRetrySettingsOfATaskAreItsQueuesAtCreation) {
  CreateQueue({.max_attempts = 7, .min_backoff = absl::Seconds(2), .max_doublings = 5});
  RetryPatch own;
  own.max_attempts = 2;
  own.max_backoff = absl::Seconds(9);
  CreateTask({.retry = own});
  const RetryConfig expected{.max_attempts = 2,
                             .min_backoff = absl::Seconds(2),
                             .max_backoff = absl::Seconds(9),
                             .max_doublings = 5};
  ASSERT_TRUE(h.UpdateQueue("q", {.min_backoff = absl::Seconds(3)}).ok());
  EXPECT_EQ(h.GetTask("q", "t")->body->retry, expected);
}

TEST_F(MachineRetry, ABackoffAboveTheQueuesMaximumIsRefusedAndNamesTheField) {
  CreateQueue({.max_backoff = absl::Seconds(5)});
  RetryPatch own;
  own.min_backoff = absl::Seconds(10);
  Status refused = h.CreateTask("q", {.retry = own}).status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(TakeField(&refused), "task.retry_config.min_backoff");
  own.min_backoff = absl::Seconds(5);  // a fixed interval
  EXPECT_EQ(h.CreateTask("q", {.retry = own}).status(), absl::OkStatus());
}

TEST_F(MachineRetry, ChangedSettingsApplyToLaterBackoffs) {
  CreateQueue({.min_backoff = absl::Seconds(1)});
  CreateTask();
  h.RespondFirst(500);
  const Time first_retry = h.now() + absl::Seconds(1);
  ASSERT_TRUE(h.UpdateQueue("q", {.min_backoff = absl::Seconds(100)}).ok());
  EXPECT_EQ(Stored().schedule_time, first_retry) << "a schedule time that is set does not change";
  NextAttempt();
  h.RespondFirst(500);
  EXPECT_EQ(Stored().schedule_time, h.now() + absl::Seconds(200));
}

TEST_F(MachineRetry, LoweredLimitsEndAWaitingTaskInsteadOfSendingItAgain) {
  CreateQueue({.min_backoff = absl::Seconds(1)});
  CreateTask();
  h.RespondFirst(500);
  ASSERT_TRUE(h.UpdateQueue("q", {.max_attempts = 1}).ok());
  h.RunFor(absl::Seconds(5));
  EXPECT_TRUE(h.open().empty());
  EXPECT_TRUE(IsGone());
}

TEST_F(MachineRetry, ARepeatedOutcomeIsIgnored) {
  CreateQueue({});
  CreateTask();
  const AttemptId id = h.open().front().id;
  h.RespondFirst(500);
  const TaskProgress once = Stored();
  h.machine().AttemptFinished(id, {.http_status = 200}, h.now());
  h.machine().AttemptFinished(AttemptId{123456}, {.http_status = 200}, h.now());
  EXPECT_EQ(Stored(), once);
}

TEST_F(MachineRetry, OnlyAStatusFrom200To299CompletesATask) {
  CreateQueue({.min_backoff = absl::Hours(1)});
  for (const int status : {0, 199, 200, 299, 300}) {
    const std::string id = h.CreateTask("q")->body->task_id;
    h.Settle();
    h.RespondFirst(status);
    EXPECT_EQ(h.GetTask("q", id).ok(), status != 200 && status != 299) << status;
  }
  CreateTask();
  h.Settle();
  h.Finish(h.open().front().id, {.kind = Kind::kTimedOut, .http_status = 200});
  EXPECT_TRUE(h.GetTask("q", "t").ok()) << "the response did not arrive in time";
}

TEST_F(MachineRetry, OnlyAResponseWithAListedStatusIsFinal) {
  const auto with = [](const std::string& statuses) {
    return testing::WithFlowControl("no-retry=" + statuses, {.min_backoff = absl::Hours(1)},
                                    kQueueOptionsHeader);
  };
  for (const char* statuses : {"299", "600", "410,", "4xx", ""})
    EXPECT_TRUE(absl::IsInvalidArgument(h.CreateQueue("q", with(statuses)).status())) << statuses;
  CreateQueue(with("300,503,504,599"));
  const auto is_retried = [this](const AttemptOutcome& outcome) {
    const std::string id = h.CreateTask("q")->body->task_id;
    h.RunFor(absl::Seconds(1));
    h.Finish(h.open().at(0).id, outcome);
    return h.GetTask("q", id).ok();
  };
  EXPECT_TRUE(is_retried({.http_status = 500}));
  EXPECT_TRUE(is_retried({.kind = Kind::kTimedOut}));
  EXPECT_TRUE(is_retried({.kind = Kind::kConnectionFailed}));
  EXPECT_FALSE(is_retried({.http_status = 300}));
  EXPECT_FALSE(is_retried({.http_status = 504}));
  EXPECT_EQ(h.machine().CountDeadLetters(), 2u);
}

TEST_F(MachineRetry, AHandOverLeavesTheLastAttemptToTheNextOwner) {
  for (const int max_attempts : {1, 2}) {
    MachineHarness node;
    ASSERT_TRUE(node.CreateQueue("q", {.max_attempts = max_attempts}).ok());
    ASSERT_TRUE(node.CreateTask("q").ok());
    node.Settle();
    EXPECT_EQ(node.open().at(0).may_be_last, max_attempts == 1);
    node.RespondFirst(200);  // shows that the receiver is quick
    node.machine().WindDown();
    ASSERT_TRUE(node.CreateTask("q").ok());
    node.Settle();
    EXPECT_EQ(node.open().size(), max_attempts == 1 ? 0u : 1u);
  }
}

TEST_F(MachineRetry, ExpeditingEndsABackoffButRespectsAPauseAndAnOpenAttempt) {
  CreateQueue({.min_backoff = absl::Hours(1)});
  CreateTask();
  const auto expedite = [this] {
    EXPECT_TRUE(h.machine().ExpediteTask(testing::TestTask("q", "t"), h.now()).ok());
    h.RunFor(absl::Seconds(1));
    return h.open().size();
  };
  h.Settle();
  EXPECT_EQ(expedite(), 1u);
  h.RespondFirst(500);
  ASSERT_TRUE(h.PauseQueue("q").ok());
  EXPECT_EQ(expedite(), 0u);
  ASSERT_TRUE(h.ResumeQueue("q").ok());
  h.Settle();
  EXPECT_EQ(h.open().at(0).task.progress.dispatch_count, 2);
}

}  // namespace
}  // namespace sluice::core
