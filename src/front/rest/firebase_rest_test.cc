// SPDX-License-Identifier: Apache-2.0
#include "front/rest/firebase_rest.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "front/rest/tasks_rest.h"
#include "front/tasks/testing/service_fixture.h"
#include "nlohmann/json.hpp"

// The requests are those of firebase-admin 13 for Node.js and 7 for Python.

namespace sluice::front::firebase_rest_test {
namespace {

using ::testing::HasSubstr;
using Json = nlohmann::json;

const std::string kFunctionQueue = "projects/shop-dev/locations/us-central1/queues/sendMail";
const std::string kTasks = "/" + kFunctionQueue + "/tasks";

class FirebaseAnswer final : public net::HttpResponder::Target {
 public:
  void Respond(net::HttpResponse response) override { answer = std::move(response); }
  std::optional<net::HttpResponse> answer;
};

class FirebaseTest : public testing::ServiceV2Test {
 protected:
  struct Reply {
    int status = 0;
    Json body;
  };

  Reply Send(std::string method, std::string path, const Json& body = nullptr,
             std::string functions_url = "http://127.0.0.1:5001") {
    FirebaseTasks firebase(&service_, std::move(functions_url));
    RestApi api(&worker_);
    AddTasks(&service_, &api);
    firebase.AddTo(&api);
    net::HttpRequest request;
    request.method = std::move(method);
    request.path = std::move(path);
    if (!body.is_null()) {
      request.headers = {{"content-type", "application/json"}};
      request.body = body.dump();
    }
    EXPECT_TRUE(api.Owns(request.path));
    auto target = std::make_shared<FirebaseAnswer>();
    api.Handle(std::move(request), net::HttpResponder(target));
    if (!target->answer) {
      ADD_FAILURE() << "no answer";
      return {};
    }
    return {target->answer->status, Json::parse(target->answer->body)};
  }

  /// As sent by enqueue(). Scheduled far ahead, so that the task is not dispatched.
  static Json NewTask(const std::string& url = "") {
    return {{"task",
             {{"httpRequest",
               {{"url", url},
                {"oidcToken", {{"serviceAccountEmail", "emulated-service-acct@email.com"}}},
                {"body", "eyJkYXRhIjp7fX0="},
                {"headers", {{"Content-Type", "application/json"}}}}},
              {"scheduleTime", "2033-05-18T03:41:40Z"},
              {"dispatchDeadline", nullptr}}}};
  }

  env::InlineExecutor worker_;
};

TEST_F(FirebaseTest, ATaskWithoutUrlGetsItsFunctionAndQueue) {
  const Reply made = Send("POST", kTasks, NewTask());
  ASSERT_EQ(made.status, 200) << made.body;
  const std::string name = made.body["task"]["name"];
  EXPECT_THAT(name, HasSubstr(kTasks + "/")) << "the library for Python removes a slash";

  const Reply task = Send("GET", "/v2" + name);
  EXPECT_EQ(task.body["httpRequest"]["url"], "http://127.0.0.1:5001/shop-dev/us-central1/sendMail");
  const Reply queue = Send("GET", "/v2/" + kFunctionQueue);
  EXPECT_EQ(queue.body["retryConfig"]["maxAttempts"], 3) << "as for a deployed function";
}

TEST_F(FirebaseTest, AnExistingQueueKeepsItsSettings) {
  ASSERT_EQ(Send("POST", "/v2/projects/shop-dev/locations/us-central1/queues",
                 {{"name", kFunctionQueue}, {"retryConfig", {{"maxAttempts", 7}}}})
                .status,
            200);
  EXPECT_EQ(Send("POST", kTasks, NewTask()).status, 200);
  EXPECT_EQ(Send("GET", "/v2/" + kFunctionQueue).body["retryConfig"]["maxAttempts"], 7);
}

TEST_F(FirebaseTest, ATaskWithAnIdIsCreatedOnceAndDeleted) {
  Json task = NewTask("http://h/elsewhere");
  task["task"]["name"] = kFunctionQueue + "/tasks/order-1";
  const Reply made = Send("POST", kTasks, task);
  ASSERT_EQ(made.status, 200) << made.body;
  EXPECT_EQ(made.body["task"]["name"], kTasks + "/order-1");
  EXPECT_EQ(made.body["task"]["httpRequest"]["url"], "http://h/elsewhere");
  EXPECT_EQ(Send("POST", kTasks, task).status, 409) << "becomes functions/task-already-exists";

  EXPECT_EQ(Send("DELETE", kTasks + "/order-1").status, 200);
  EXPECT_EQ(Send("DELETE", kTasks + "/order-1").status, 404);
}

TEST_F(FirebaseTest, AnInvalidTaskCreatesNoQueue) {
  EXPECT_EQ(Send("POST", kTasks, NewTask("ftp://h/")).status, 400);
  EXPECT_EQ(Send("POST", kTasks, NewTask(), /*functions_url=*/"").status, 400);
  EXPECT_EQ(Send("GET", "/v2/" + kFunctionQueue).status, 404);
  EXPECT_EQ(Send("POST", "/projects/p/locations/l/queues/no_queue/tasks", NewTask()).status, 400);
}

}  // namespace
}  // namespace sluice::front::firebase_rest_test
