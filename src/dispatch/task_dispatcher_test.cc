// SPDX-License-Identifier: Apache-2.0

// Tests over real sockets what the dispatcher sends for a task and which outcome it reports.

#include "dispatch/task_dispatcher.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "dispatch/testing/task_dispatcher_fixture.h"

namespace sluice::dispatch {
namespace {

using testing::HasSubstr;
using Kind = core::AttemptOutcome::Kind;

TEST_F(TaskDispatcherTest, TheFirstAttemptArrivesWithExactlyItsHeaders) {
  body_.request.body = "body";
  body_.request.headers = {{"X-My-Header", "v"}};
  EXPECT_EQ(Run().http_status, 200);
  EXPECT_EQ(target_->requests().at(0).head,
            fmt::format("POST /task HTTP/1.1\r\n"
                        "Host: 127.0.0.1:{}\r\n"
                        "X-My-Header: v\r\n"
                        "User-Agent: Google-Cloud-Tasks\r\n"
                        "X-CloudTasks-QueueName: my-queue\r\n"
                        "X-CloudTasks-TaskName: my-task\r\n"
                        "X-CloudTasks-TaskRetryCount: 0\r\n"
                        "X-CloudTasks-TaskExecutionCount: 0\r\n"
                        "X-CloudTasks-TaskETA: 1700000000.000042\r\n"
                        "Content-Length: 4\r\n\r\n",
                        target_->port()));
}

TEST_F(TaskDispatcherTest, AttemptsHaveTheTraceOfTheCreationUnlessTheTaskHasItsOwn) {
  const std::string trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  body_.request.trace_parent = trace;
  EXPECT_EQ(Run().http_status, 200);
  body_.request.headers = {{"TraceParent", "the task's"}};
  EXPECT_EQ(Run().http_status, 200);
  const std::vector<ReceivedRequest> requests = target_->requests();
  EXPECT_EQ(requests.at(0).Header("traceparent"), trace);
  EXPECT_EQ(requests.at(1).Header("TraceParent"), "the task's");
  EXPECT_EQ(requests.at(1).CountHeader("traceparent"), 1u);
}

TEST_F(TaskDispatcherTest, RetriesHaveTheExpectedSequenceOfHeaders) {
  const std::vector<int> statuses = {503, 404, 429, 500, 302, 200};
  const std::vector<std::string> executions = {"0", "0", "1", "2", "2", "3"};
  for (const int status : statuses) target_->Script({{.status = status}});
  for (std::size_t i = 0; i < statuses.size(); ++i) Retry(Run());
  const std::vector<ReceivedRequest> requests = target_->requests();
  ASSERT_EQ(requests.size(), statuses.size());
  for (std::size_t i = 0; i < requests.size(); ++i) {
    SCOPED_TRACE(i);
    EXPECT_EQ(requests[i].Header("X-CloudTasks-TaskRetryCount"), std::to_string(i));
    EXPECT_EQ(requests[i].Header("X-CloudTasks-TaskExecutionCount"), executions[i]);
    if (i == 0) {
      EXPECT_EQ(requests[i].CountHeader("X-CloudTasks-TaskPreviousResponse"), 0u);
      EXPECT_EQ(requests[i].CountHeader("X-CloudTasks-TaskRetryReason"), 0u);
    } else {
      EXPECT_EQ(requests[i].Header("X-CloudTasks-TaskPreviousResponse"),
                std::to_string(statuses[i - 1]));
      EXPECT_EQ(requests[i].Header("X-CloudTasks-TaskRetryReason"), "");
    }
  }
}

TEST_F(TaskDispatcherTest, ATimeoutIsReportedInTheHeadersOfTheRetry) {
  body_.dispatch_deadline = kShortDeadline;
  target_->Script({{.form = ScriptedResponse::Form::kHang}});
  const core::AttemptOutcome outcome = Run();
  EXPECT_EQ(outcome.kind, Kind::kTimedOut);
  EXPECT_THAT(outcome.message, HasSubstr("deadline of 3 s"));
  EXPECT_TRUE(target_->WaitForCancelled(1, kTestTimeout));
  Retry(outcome);
  EXPECT_EQ(Run().http_status, 200);
  const ReceivedRequest retry = target_->requests().at(1);
  EXPECT_EQ(retry.Header("X-CloudTasks-TaskPreviousResponse"), "504");
  EXPECT_EQ(retry.Header("X-CloudTasks-TaskExecutionCount"), "0");
  EXPECT_EQ(retry.Header("X-CloudTasks-TaskRetryReason"), "");
}

TEST_F(TaskDispatcherTest, ServiceHeadersOfATaskAreReplaced) {
  body_.request.headers = {{"Content-Length", "3"},        {"Expect", "100-continue"},
                           {"Host", "elsewhere"},          {"Transfer-Encoding", "chunked"},
                           {"X-AppEngine-B", "1"},         {"X-Google-A", "1"},
                           {"user-agent", "mine"},         {"x-cloudtasks-taskname", "forged"},
                           {"X-CLOUDTASKS-TASKNAME", "2"}, {"X-My-Header", "kept"}};
  EXPECT_EQ(Run().http_status, 200);
  const ReceivedRequest request = target_->requests().at(0);
  EXPECT_EQ(request.CountHeader("X-CloudTasks-TaskName"), 1u);
  EXPECT_EQ(request.Header("X-CloudTasks-TaskName"), "my-task");
  EXPECT_EQ(request.CountHeader("User-Agent"), 1u);
  EXPECT_EQ(request.Header("User-Agent"), "Google-Cloud-Tasks");
  EXPECT_EQ(request.Header("Host"), fmt::format("127.0.0.1:{}", target_->port()));
  EXPECT_EQ(request.Header("Content-Length"), "0");
  EXPECT_EQ(request.Header("X-My-Header"), "kept");
  for (const char* name : {"Expect", "Transfer-Encoding", "X-AppEngine-B", "X-Google-A"}) {
    EXPECT_EQ(request.CountHeader(name), 0u) << name;
  }
}

TEST_F(TaskDispatcherTest, NoContentTypeIsAdded) {
  body_.request.body = "body";
  Run();
  body_.request.body.clear();
  Run();
  const std::vector<ReceivedRequest> requests = target_->requests();
  EXPECT_EQ(requests.at(0).CountHeader("Content-Type"), 0u);
  EXPECT_EQ(requests.at(1).CountHeader("Content-Type"), 0u);
  EXPECT_EQ(requests.at(1).Header("Content-Length"), "0");
}

TEST_F(TaskDispatcherTest, EveryStatusIsReported) {
  for (const int status : {200, 204, 299, 301, 400, 404, 500}) {
    target_->Script({{.status = status}});
    const core::AttemptOutcome outcome = Run();
    EXPECT_EQ(outcome.kind, Kind::kResponse);
    EXPECT_EQ(outcome.http_status, status);
  }
}

TEST_F(TaskDispatcherTest, ARedirectIsNotFollowed) {
  target_->Script({{.status = 302, .headers = {{"Location", target_->Url("/next")}}}});
  EXPECT_EQ(Run().http_status, 302);
  EXPECT_EQ(target_->request_count(), 1u);
}

TEST_F(TaskDispatcherTest, AFailedConnectionHasAReasonAndTheNextAttemptSucceeds) {
  const std::string url = body_.request.url;
  body_.request.url = fmt::format("http://127.0.0.1:{}/", ClosedPort());
  const core::AttemptOutcome outcome = Run();
  EXPECT_EQ(outcome.kind, Kind::kConnectionFailed);
  EXPECT_THAT(outcome.message, HasSubstr("http://127.0.0.1:"));
  body_.request.url = url;
  EXPECT_EQ(Run().http_status, 200);
}

TEST_F(TaskDispatcherTest, AnUntrustedCertificateFailsUnlessVerificationIsOff) {
  const auto tls = HttpTarget::Start({.is_tls = true});
  body_.request.url = tls->Url("/");
  EXPECT_EQ(Run().kind, Kind::kConnectionFailed);
  dispatcher_.reset();
  options_.transfer.is_tls_verified = false;
  EXPECT_EQ(Run().http_status, 200);
}

TEST_F(TaskDispatcherTest, AnEndlessBodyWithStatus200IsASuccess) {
  target_->Script({{.form = ScriptedResponse::Form::kEndlessBody}});
  EXPECT_EQ(Run().http_status, 200);
}

TEST_F(TaskDispatcherTest, AnInvalidHostFailsTheAttemptWithoutARequest) {
  body_.request.url = "http://a b/";
  const core::AttemptOutcome outcome = Run();
  EXPECT_EQ(outcome.kind, Kind::kConnectionFailed);
  EXPECT_THAT(outcome.message, HasSubstr("host has a space"));
  EXPECT_EQ(target_->request_count(), 0u);
}

TEST_F(TaskDispatcherTest, SpacesAreEncodedAndTheFragmentIsRemoved) {
  body_.request.url = target_->Url("/a b?c d#e");
  Run();
  EXPECT_EQ(target_->requests().at(0).target, "/a%20b?c%20d");
}

TEST_F(TaskDispatcherTest, AStoppedDispatcherReportsNoOutcome) {
  target_->SetDefault({.form = ScriptedResponse::Form::kHang});
  Start();
  ASSERT_TRUE(target_->WaitForRequests(1, kTestTimeout));
  dispatcher().Stop(absl::Milliseconds(1));
  Start();
  EXPECT_TRUE(Wait(0).empty());
  const DispatchStats stats = dispatcher().stats();
  EXPECT_EQ(stats.attempts_started, 2u);
  EXPECT_EQ(stats.attempts_abandoned, 2u);
  EXPECT_EQ(stats.attempts_open, 0u);
}

TEST_F(TaskDispatcherTest, StatsSeparateOutcomes) {
  target_->Script({{.status = 200}, {.status = 503}});
  Run();
  Run();
  body_.request.url = fmt::format("http://127.0.0.1:{}/", ClosedPort());
  Run();
  const DispatchStats stats = dispatcher().stats();
  EXPECT_EQ(stats.attempts_started, 3u);
  EXPECT_EQ(stats.responses[2], 1u);
  EXPECT_EQ(stats.responses[5], 1u);
  EXPECT_EQ(stats.latency[static_cast<std::size_t>(Kind::kResponse)].count, 2u);
  EXPECT_EQ(stats.latency[static_cast<std::size_t>(Kind::kConnectionFailed)].count, 1u);
  EXPECT_GT(stats.latency[static_cast<std::size_t>(Kind::kResponse)].sum_us, 0u);
}

TEST_F(TaskDispatcherTest, AnOutcomeMayStartTheNextAttempt) {
  constexpr int kChain = 50;
  core::StartAttempt attempt;
  attempt.queue = {{"project", "location"}, "my-queue"};
  attempt.task = {std::make_shared<core::TaskBody>(body_), progress_};
  int done = 0;  // of the dispatcher's thread until the last outcome
  std::function<void(core::AttemptOutcome)> next = [&](core::AttemptOutcome outcome) {
    if (++done < kChain) {
      dispatcher_->Start(attempt, next);
      return;
    }
    const env::MutexLock lock(mutex_);
    outcomes_.push_back(std::move(outcome));
    changed_.NotifyAll();
  };
  dispatcher().Start(attempt, next);
  Wait(1);
  EXPECT_EQ(target_->request_count(), static_cast<std::size_t>(kChain));
  EXPECT_EQ(target_->connection_count(), 1u);
}

TEST_F(TaskDispatcherTest, ADateInRetryAfterIsComparedWithTheReceiversClock) {
  target_->Script({{.status = 503,
                    .headers = {{"Date", "Mon, 01 Jan 2001 00:00:00 GMT"},
                                {"Retry-After", "Mon, 01 Jan 2001 00:00:30 GMT"}}}});
  EXPECT_EQ(Run().retry_after, absl::Seconds(30));
}

TEST_F(TaskDispatcherTest, RetryAfterIsReportedAsSecondsAndAsADate) {
  target_->Script({{.status = 429, .headers = {{"Retry-After", "30"}}}});
  EXPECT_EQ(Run().retry_after, absl::Seconds(30));
  target_->Script({{.status = 503, .headers = {{"Retry-After", "Fri, 31 Dec 2100 23:59:59 GMT"}}}});
  EXPECT_GT(Run().retry_after, absl::Hours(1));
  target_->Script({{.status = 503, .headers = {{"Retry-After", "soon"}}}});
  EXPECT_EQ(Run().retry_after, absl::ZeroDuration());
  target_->Script({{.status = 503}});
  EXPECT_EQ(Run().retry_after, absl::ZeroDuration())
      << "nothing is kept from the previous response";
}

}  // namespace
}  // namespace sluice::dispatch
