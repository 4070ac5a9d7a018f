// SPDX-License-Identifier: Apache-2.0
//
// Tests what becomes of a call that the server or the client leaves in the middle. Each case checks
// that the call's memory is freed, and `make test-asan-ubsan` also that nothing uses it afterwards.
#include "admin/steps.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "access/authenticator.h"
#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/http_api.h"
#include "engine/testing/fake_engine.h"
#include "env/thread_pool.h"

namespace sluice::admin::steps_test {
namespace {

using Json = nlohmann::json;

struct Client final : net::HttpResponder::Target {
  void Respond(net::HttpResponse sent) override { response = std::move(sent); }
  void WhenClientLeaves(std::function<void()> callback) override { leave = std::move(callback); }

  std::optional<net::HttpResponse> response;
  std::function<void()> leave;
  std::weak_ptr<const void> request;  // expires with the server's copy of the request
};

class InterruptedCall : public ::testing::Test {
 protected:
  InterruptedCall() {
    engine_.queues[queue_].name = queue_;
    for (core::Sequence sequence = 1; sequence <= 4500; ++sequence) {
      auto body = std::make_shared<core::TaskBody>();
      body->sequence = sequence;
      body->task_id = std::to_string(sequence);
      engine_.tasks.push_back({std::move(body), {}});
      if (sequence <= 2 * kLettersPerScanStep)
        engine_.dead_letters.push_back({.task = engine_.tasks.back()});
    }
  }

  std::unique_ptr<HttpApi> MakeApi(env::Executor* worker) {
    auto api =
        std::make_unique<HttpApi>(HttpApi::Dependencies{.engine = &engine_, .worker = worker});
    api->SetPhase(HttpApi::Phase::kReady);
    return api;
  }

  std::shared_ptr<Client> Post(HttpApi& api, const std::string& call, Json body) {
    body["queue"] = queue_.ToString();
    net::HttpRequest request;
    request.method = "POST";
    request.path = "/admin/v1/" + call;
    request.headers.push_back({"content-type", "application/json"});
    request.body = body.dump();
    request.caller = std::make_shared<access::Caller>();
    auto client = std::make_shared<Client>();
    client->request = request.caller;
    api.Handle(std::move(request), net::HttpResponder(client));
    return client;
  }

  const QueueName queue_ = {{"p", "l"}, "q"};
  const Json scans_ = {{"tasks:list", {{"filter", "nowhere"}}},
                       {"tasks:search", {{"text", "nowhere"}}},
                       {"tasks:erase", {{"id", "nowhere"}}},
                       {"dead-letters:groups", Json::object()}};
  engine::testing::FakeEngine engine_;
};

TEST_F(InterruptedCall, EndsAtAnyStepThatAStoppedWorkerDiscards) {
  for (const auto& [call, body] : scans_.items()) {
    int steps = 0;
    for (bool is_complete = false; !is_complete; ++steps) {
      SCOPED_TRACE(call + " after " + std::to_string(steps));
      env::SteppedExecutor worker;
      const auto api = MakeApi(&worker);
      const auto client = Post(*api, call, body);
      for (int i = 0; i < steps; ++i) ASSERT_TRUE(worker.RunOne());
      is_complete = client->response.has_value();
      EXPECT_EQ(client->request.expired(), is_complete);
      worker.Clear();
      EXPECT_TRUE(client->request.expired());
      EXPECT_TRUE(is_complete || client->response.value().status == 500);
      const auto progress = Post(*api, "tasks:erase-progress", Json::object());
      EXPECT_EQ(Json::parse(progress->response.value().body).at("running"), 0);
    }
    EXPECT_GT(steps, 2) << call;
  }
}

TEST_F(InterruptedCall, GetsAResponseIfItsWorkerStopsOnAnotherThread) {
  for (const auto& [call, body] : scans_.items()) {
    env::ThreadPool worker({});
    const auto api = MakeApi(&worker);
    const auto running = Post(*api, call, body);
    worker.Stop();
    const auto late = Post(*api, call, body);
    EXPECT_TRUE(running->response.has_value() && running->request.expired()) << call;
    EXPECT_EQ(late->response.value().status, 500) << call;
    EXPECT_TRUE(late->request.expired()) << call;
  }
}

TEST_F(InterruptedCall, StopsItsScanWhenTheClientLeaves) {
  env::SteppedExecutor worker;
  const auto api = MakeApi(&worker);
  const auto staying = Post(*api, "dead-letters:groups", Json::object());
  const auto leaving = Post(*api, "dead-letters:groups", Json::object());
  leaving->leave();
  while (worker.RunOne()) {
  }
  EXPECT_EQ(Json::parse(staying->response.value().body).at("is_complete"), true);
  EXPECT_EQ(Json::parse(leaving->response.value().body).at("is_complete"), false);
  EXPECT_TRUE(leaving->request.expired());
}

}  // namespace
}  // namespace sluice::admin::steps_test
