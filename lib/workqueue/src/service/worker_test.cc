// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/worker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <latch>
#include <mutex>
#include <stdexcept>
#include <thread>

#include "net/testing/channel_client.h"
#include "service/outcome_wire.h"

namespace sluice::workqueue::worker_test {
namespace {

using absl::StatusCode;
using net::testing::ChannelClient;
using Response = net::testing::Outcome;
using testing::HasSubstr;

/// Waits until the run must stop.
void WaitForStop(const workqueue::Run& run) {
  std::latch stopped(1);
  const std::stop_callback on_stop(run.stop, [&] { stopped.count_down(); });
  stopped.wait();
}

class WorkerTest : public testing::Test {
 protected:
  void Start(Handler handler, WorkerOptions options = {}) {
    options.listen.address = "127.0.0.1:0";
    worker_ = *Worker::Start(std::move(handler), options);
    client_ = std::make_unique<ChannelClient>(worker_->address());
  }
  /// Starts a handler that says when a run begins.
  void StartWith(const Handler& handler, WorkerOptions options = {}) {
    Start(
        [this, handler](const workqueue::Run& run) {
          begun_.count_down();
          return handler(run);
        },
        options);
  }
  std::future<Response> Send(const std::string& key,
                             std::shared_ptr<net::GrpcClientCall>* call = nullptr) {
    wire::ProcessRequest request;
    request.set_key(key);
    request.set_priority(5);
    request.set_attempts(2);
    request.set_max_attempts(10);
    return client_->Start(
        {kProcessPath, absl::InfiniteDuration(), {{std::string(kFencingTokenHeader), "77"}}},
        request.SerializeAsString(), call);
  }
  static Outcome OutcomeOf(const Response& response) {
    return ToOutcome(response.status, response.response, absl::UnixEpoch());
  }
  static void ExpectPostponed(const Response& response) {
    const Outcome outcome = OutcomeOf(response);
    EXPECT_EQ(outcome.kind, Outcome::Kind::kLater) << outcome.reason;
    EXPECT_GE(outcome.delay, absl::Seconds(15));
    EXPECT_LE(outcome.delay, absl::Seconds(45));
  }

  std::latch begun_{1};
  std::unique_ptr<Worker> worker_;
  std::unique_ptr<ChannelClient> client_;
};

TEST_F(WorkerTest, HandlerKnowsItsKeyAndAttempt) {
  workqueue::Run seen;
  Start([&](const workqueue::Run& run) {
    seen = run;
    return Outcome::Done();
  });
  EXPECT_EQ(OutcomeOf(Send("a/b").get()).kind, Outcome::Kind::kDone);
  EXPECT_EQ(seen.key, "a/b");
  EXPECT_EQ(seen.priority, 5);
  EXPECT_EQ(seen.attempt, 2);
  EXPECT_EQ(seen.attempts_max, 10);
  EXPECT_EQ(seen.fencing_token, 77);
}

TEST_F(WorkerTest, ExceptionIsAFailureAndTheWorkerContinues) {
  Start([](const workqueue::Run& run) -> Outcome {
    if (run.key == "bad") throw std::runtime_error("no such thing");
    return Outcome::Done();
  });
  const Response response = Send("bad").get();
  EXPECT_EQ(response.status.code, StatusCode::kInternal);
  EXPECT_THAT(response.status.message, HasSubstr("no such thing"));
  EXPECT_EQ(OutcomeOf(Send("good").get()).kind, Outcome::Kind::kDone);
}

TEST_F(WorkerTest, RunIsLostWhenItsCallerLeaves) {
  std::promise<bool> was_lost;
  StartWith([&](const workqueue::Run& run) {
    WaitForStop(run);
    was_lost.set_value(run.lost.stop_requested());
    return Outcome::Failed("stopped");
  });
  std::shared_ptr<net::GrpcClientCall> call;
  auto response = Send("a", &call);
  begun_.wait();
  call->Cancel();
  EXPECT_TRUE(was_lost.get_future().get());
  EXPECT_EQ(response.get().status.code, StatusCode::kCancelled);
}

TEST_F(WorkerTest, RunThatFailsDuringADrainIsPostponed) {
  StartWith([](const workqueue::Run& run) {
    WaitForStop(run);
    EXPECT_FALSE(run.lost.stop_requested());
    return Outcome::Failed("interrupted");
  });
  auto response = Send("a");
  begun_.wait();
  worker_->Drain();
  ExpectPostponed(response.get());
}

TEST_F(WorkerTest, RunThatSucceedsDuringADrainKeepsItsResponse) {
  StartWith([](const workqueue::Run& run) {
    WaitForStop(run);
    return Outcome::Done();
  });
  auto response = Send("a");
  begun_.wait();
  worker_->Drain();
  EXPECT_EQ(OutcomeOf(response.get()).kind, Outcome::Kind::kDone);
}

TEST_F(WorkerTest, RunThatIgnoresADrainIsPostponedAfterTheLimit) {
  std::promise<void> end;
  StartWith(
      [&](const workqueue::Run& /*run*/) -> Outcome {
        end.get_future().wait();
        throw std::runtime_error("nobody hears this");
      },
      {.drain_limit = absl::Milliseconds(20)});
  auto response = Send("a");
  begun_.wait();
  worker_->Drain();
  ExpectPostponed(response.get());
  end.set_value();
  worker_.reset();  // waits for the handler
}

TEST_F(WorkerTest, CallsDuringADrainDoNotReachTheHandler) {
  std::atomic<int> runs = 0;
  std::promise<void> stopping;
  std::promise<void> end;
  StartWith(
      [&](const workqueue::Run& run) {
        ++runs;
        WaitForStop(run);
        stopping.set_value();
        end.get_future().wait();
        return Outcome::Done();
      },
      {.concurrency = 1, .drain_limit = absl::Minutes(1)});
  auto first = Send("a");
  begun_.wait();
  auto waiting = Send("b");  // for the only thread
  std::jthread draining([this] { worker_->Drain(); });
  stopping.get_future().wait();
  ExpectPostponed(waiting.get());
  ExpectPostponed(Send("c").get());
  end.set_value();
  EXPECT_EQ(OutcomeOf(first.get()).kind, Outcome::Kind::kDone);
  EXPECT_EQ(runs, 1);
}

TEST_F(WorkerTest, FailureBeforeADrainKeepsItsResponse) {
  Start([](const workqueue::Run& /*run*/) { return Outcome::Failed("broken"); });
  EXPECT_EQ(Send("a").get().status.message, "broken");
  worker_->Drain();
}

TEST_F(WorkerTest, HealthChecksSayThatItServes) {
  Start([](const workqueue::Run& /*run*/) { return Outcome::Done(); });
  const Response health = client_->Call("/grpc.health.v1.Health/Check", "");
  EXPECT_EQ(health.status.code, StatusCode::kOk);
  EXPECT_EQ(health.response, std::string("\x08\x01"));  // status: SERVING
}

}  // namespace
}  // namespace sluice::workqueue::worker_test
