// SPDX-License-Identifier: Apache-2.0
#include "front/rest/rest_api.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/compress.h"
#include "front/rest/tasks_rest.h"
#include "front/tasks/testing/service_fixture.h"
#include "listener/request_fields.h"
#include "nlohmann/json.hpp"

namespace sluice::front {
namespace {

using ::testing::HasSubstr;
using Json = nlohmann::json;

const std::string kQueuePath = "/v2/" + std::string(testing::kQueue);

class Answered final : public net::HttpResponder::Target {
 public:
  void Respond(net::HttpResponse response) override { answer = std::move(response); }
  std::optional<net::HttpResponse> answer;
};

class RestApiTest : public testing::ServiceV2Test {
 protected:
  RestApiTest() {
    AddTasks(&service_, &api_);
    EXPECT_EQ(Send("POST", "/v2/projects/p/locations/l/queues",
                   Json{{"name", std::string(testing::kQueue)}}.dump())
                  .status,
              200);
  }

  struct Reply {
    int status = 0;
    Json body;
  };

  Reply Raw(net::HttpRequest request) {
    auto target = std::make_shared<Answered>();
    api_.Handle(std::move(request), net::HttpResponder(target));
    if (!target->answer) {
      ADD_FAILURE() << "no answer";
      return {};
    }
    return {target->answer->status, Json::parse(target->answer->body)};
  }

  Reply Send(std::string method, std::string path, std::string body = "", std::string query = "") {
    net::HttpRequest request;
    request.method = std::move(method);
    request.path = std::move(path);
    request.query = std::move(query);
    if (!body.empty()) request.headers = {{"content-type", "application/json"}};
    request.body = std::move(body);
    return Raw(std::move(request));
  }

  static std::string NewTask(const std::string& extra = "") {
    return R"({"task": {"httpRequest": {"url": "http://h/", "body": "aGVsbG8="},)"
           R"("scheduleTime": "2033-05-18T03:41:40Z")" +
           extra + "}}";
  }

  env::InlineExecutor worker_;
  RestApi api_{&worker_};
};

TEST_F(RestApiTest, ATaskIsCreatedReadListedAndDeleted) {
  const Reply created =
      Send("POST", kQueuePath + "/tasks",
           NewTask(R"(, "name": ")" + std::string(testing::kQueue) + "/tasks/t\""));
  ASSERT_EQ(created.status, 200) << created.body;
  EXPECT_EQ(created.body["name"], std::string(testing::kQueue) + "/tasks/t");
  EXPECT_EQ(created.body["view"], "BASIC");
  EXPECT_EQ(created.body["httpRequest"]["httpMethod"], "POST");

  const Reply full = Send("GET", kQueuePath + "/tasks/t", "", "responseView=FULL");
  ASSERT_EQ(full.status, 200) << full.body;
  EXPECT_EQ(full.body["httpRequest"]["body"], "aGVsbG8=");

  const Reply list = Send("GET", kQueuePath + "/tasks", "", "pageSize=10&response_view=2");
  ASSERT_EQ(list.status, 200) << list.body;
  ASSERT_EQ(list.body["tasks"].size(), 1u);
  EXPECT_EQ(list.body["tasks"][0]["view"], "FULL");

  const Reply deleted = Send("DELETE", kQueuePath + "/tasks/t");
  EXPECT_EQ(deleted.status, 200);
  EXPECT_EQ(deleted.body, Json::object());
  EXPECT_EQ(Send("GET", kQueuePath + "/tasks/t").status, 404);
}

TEST_F(RestApiTest, AQueueIsUpdatedByMaskAndPausedWithoutABody) {
  const Reply updated =
      Send("PATCH", kQueuePath, R"({"rateLimits": {"maxDispatchesPerSecond": 7}})",
           "updateMask=rateLimits.maxDispatchesPerSecond");
  ASSERT_EQ(updated.status, 200) << updated.body;
  EXPECT_EQ(updated.body["rateLimits"]["maxDispatchesPerSecond"], 7);
  EXPECT_EQ(Send("POST", kQueuePath + ":pause").body["state"], "PAUSED");
  EXPECT_EQ(Send("POST", kQueuePath + ":resume", "{}").body["state"], "RUNNING");
}

// Google's client for Java cannot send PATCH; it sends POST with X-HTTP-Method-Override.
TEST_F(RestApiTest, APostMayOverrideItsMethod) {
  net::HttpRequest request;
  request.method = "POST";
  request.path = kQueuePath;
  request.query = "updateMask=retryConfig.maxAttempts";
  request.headers = {{"content-type", "application/json"}, {"X-HTTP-Method-Override", "PATCH"}};
  request.body = R"({"retryConfig": {"maxAttempts": 5}})";
  const Reply updated = Raw(request);
  ASSERT_EQ(updated.status, 200) << updated.body;
  EXPECT_EQ(updated.body["retryConfig"]["maxAttempts"], 5);

  request.headers[1].value = "BREW";
  EXPECT_EQ(Raw(request).status, 400);
  request.method = "GET";  // only a POST may override the method
  request.headers[1].value = "DELETE";
  request.body.clear();
  request.query.clear();
  EXPECT_EQ(Raw(request).status, 200);
}

// Terraform's provider for Google sends the update mask as a parameter.
TEST_F(RestApiTest, ParametersAreMergedWithTheBody) {
  const Reply full = Send("POST", kQueuePath + "/tasks", NewTask(), "responseView=FULL");
  ASSERT_EQ(full.status, 200) << full.body;
  EXPECT_EQ(full.body["view"], "FULL");

  const Reply both =
      Send("POST", kQueuePath + "/tasks", R"({"responseView": "BASIC", )" + NewTask().substr(1),
           "responseView=FULL");
  ASSERT_EQ(both.status, 200) << both.body;
  EXPECT_EQ(both.body["view"], "BASIC") << "the body takes precedence";

  const Reply lists =
      Send("POST", kQueuePath + ":testIamPermissions",
           R"({"permissions": ["cloudtasks.queues.get"]})", "permissions=cloudtasks.tasks.create");
  ASSERT_EQ(lists.status, 200) << lists.body;
  EXPECT_EQ(lists.body["permissions"],
            Json::array({"cloudtasks.queues.get", "cloudtasks.tasks.create"}));
}

TEST_F(RestApiTest, EnumsAreNumbersOnRequest) {
  const Reply queue = Send("GET", kQueuePath, "", "%24alt=json%3Benum-encoding%3Dint");
  EXPECT_EQ(queue.body["state"], 1) << queue.body;
}

TEST_F(RestApiTest, EnumsAndBytesAreAcceptedInBothForms) {
  const std::string in = R"("httpRequest": {"url": "http://h/", "httpMethod": )";
  for (const std::string& target :
       {in + R"("PUT", "body": "+/8="})", in + R"(4, "body": "-_8"})"}) {
    const Reply task = Send("POST", kQueuePath + "/tasks",
                            R"({"responseView": "FULL", "task": {)" + target + "}}");
    ASSERT_EQ(task.status, 200) << task.body;
    EXPECT_EQ(task.body["httpRequest"]["httpMethod"], "PUT");
    EXPECT_EQ(task.body["httpRequest"]["body"], "+/8=");
  }
}

TEST_F(RestApiTest, ErrorsHaveGooglesBody) {
  const Reply missing = Send("GET", kQueuePath + "x");
  EXPECT_EQ(missing.status, 404);
  EXPECT_EQ(missing.body["error"]["code"], 404);
  EXPECT_EQ(missing.body["error"]["status"], "NOT_FOUND");
  EXPECT_THAT(missing.body["error"]["message"].get<std::string>(), HasSubstr("qx"));
  ASSERT_TRUE(missing.body["error"].contains("details")) << missing.body;
  EXPECT_THAT(missing.body["error"]["details"][0]["@type"].get<std::string>(),
              HasSubstr("google.rpc."));
}

TEST_F(RestApiTest, InvalidInputIsRefusedByName) {
  const auto expect = [](const Reply& reply, int status, const std::string& part) {
    EXPECT_EQ(reply.status, status) << reply.body;
    EXPECT_THAT(reply.body["error"]["message"].get<std::string>(), HasSubstr(part));
  };
  expect(Send("POST", kQueuePath + "/tasks", "{"), 400, "CreateTaskRequest");
  expect(Send("POST", kQueuePath + "/tasks", R"({"tusk": {}})"), 400, "tusk");
  expect(Send("POST", kQueuePath + "/tasks", "[1]"), 400, "CreateTaskRequest");
  expect(Send("POST", kQueuePath + "/tasks", NewTask(), "pageSize=1"), 400, "pageSize");
  expect(Send("GET", kQueuePath + "/tasks", "", "pageSize=x"), 400, "pageSize");
  expect(Send("GET", kQueuePath + "/tasks", "", "unheard=1"), 400, "unheard");
  expect(Send("GET", kQueuePath, "", "alt=proto"), 400, "alt");
  expect(Send("GET", kQueuePath, "", "fields=name"), 400, "fields");
  expect(Send("GET", kQueuePath, "{}"), 400, "takes no body");
  expect(Send("POST", kQueuePath + ":explode"), 404, ":explode");
  expect(Send("GET", "/v2/projects/p/locations/l/queues/%2e%2e%2fq"), 404, "not a method");
  expect(Send("PUT", kQueuePath), 404, "PUT");
}

// Protobuf ends the process for it unless its exception is caught.
TEST_F(RestApiTest, AnAnyWithTwoValuesIsRefused) {
  const std::string any = R"({"@type": "type.googleapis.com/google.protobuf.Duration",)"
                          R"("value": "3s", "value": "4s"})";
  const Reply refused =
      Send("POST", kQueuePath + "/tasks",
           NewTask(R"(, "lastAttempt": {"responseStatus": {"details": [)" + any + "]}}"));
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body["error"]["message"].get<std::string>(), HasSubstr("Any"));
}

TEST_F(RestApiTest, ABodyMayRepeatButNotContradictThePath) {
  const std::string name(testing::kQueue);
  EXPECT_EQ(Send("PATCH", kQueuePath, Json{{"name", name}}.dump()).status, 200);
  const Reply reply = Send("PATCH", kQueuePath, Json{{"name", name + "x"}}.dump());
  EXPECT_EQ(reply.status, 400);
  EXPECT_THAT(reply.body["error"]["message"].get<std::string>(), HasSubstr(name + "x"));
}

TEST_F(RestApiTest, OnlyJsonIsAccepted) {
  net::HttpRequest form;
  form.method = "POST";
  form.path = kQueuePath + "/tasks";
  form.body = NewTask();
  form.headers = {{"Content-Type", "text/plain"}};
  EXPECT_EQ(Raw(form).status, 400);
  form.headers = {{"Content-Type", "Application/JSON; charset=utf-8"}};
  EXPECT_EQ(Raw(form).status, 200);
}

TEST_F(RestApiTest, AnImageRequestCreatesNoTask) {
  net::HttpRequest image;
  image.method = "GET";
  image.path = kQueuePath + "/tasks:buffer";
  image.headers = {{"Sec-Fetch-Site", "cross-site"}};
  EXPECT_EQ(Raw(image).status, 403);
  // Requests of allowed pages have an Origin header.
  image.headers.push_back({"Origin", "http://localhost:4200"});
  EXPECT_EQ(Raw(image).status, 400) << "the queue has no target";
}

TEST_F(RestApiTest, OnlyGzipIsSupportedAsContentEncoding) {
  net::HttpRequest request;
  request.method = "POST";
  request.path = kQueuePath + ":getIamPolicy";
  request.headers = {{"Content-Type", "application/json"}, {"Content-Encoding", "gzip"}};
  request.body = Gzip("{}");
  EXPECT_EQ(Raw(request).status, 200);
  request.body = "{}";
  EXPECT_EQ(Raw(request).status, 400);
  request.headers[1].value = "br";
  const Reply refused = Raw(request);
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body["error"]["message"].get<std::string>(), HasSubstr("br"));
}

TEST_F(RestApiTest, ABodyOfTooManyFieldsIsRefused) {
  std::string permissions = R"("")";
  for (int i = 0; i < listener::kRequestFieldsMax; ++i) permissions += R"(,"")";
  const Reply refused =
      Send("POST", kQueuePath + ":testIamPermissions", R"({"permissions": [)" + permissions + "]}");
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body["error"]["message"].get<std::string>(), HasSubstr("fields"));
}

TEST_F(RestApiTest, BatchesAndTheirOperationsAreServed) {
  OperationsService operations{{&engine_, &clock_, nullptr, nullptr}};
  AddOperations(&operations, &api_);
  const std::string queue(testing::kQueue);
  Json request = Json::parse(NewTask());
  request["parent"] = queue;
  const Reply created = Send("POST", kQueuePath + "/tasks:batchCreate",
                             Json{{"requests", {request, request}}}.dump());
  ASSERT_EQ(created.status, 200) << created.body;
  EXPECT_EQ(created.body["done"], true);
  EXPECT_EQ(created.body["metadata"]["state"], "SUCCEEDED");
  const Json& tasks = created.body["response"]["tasks"];
  ASSERT_EQ(tasks.size(), 2u);
  const Reply deleted = Send("POST", kQueuePath + "/tasks:batchDelete",
                             Json{{"names", {tasks[0]["name"], queue + "/tasks/none"}}}.dump());
  ASSERT_EQ(deleted.status, 200) << deleted.body;
  EXPECT_EQ(deleted.body["metadata"]["failedRequests"]["1"]["code"], 5);
  for (const std::string version : {"/v2/", "/v2beta3/"}) {
    EXPECT_EQ(Send("GET", version + deleted.body["name"].get<std::string>()).body, deleted.body);
  }
}

TEST_F(RestApiTest, BothVersionsAndLocationsAreServed) {
  TasksServiceV2Beta3 beta{{&engine_, &clock_, nullptr, nullptr}};
  LocationsService locations{{&engine_, &clock_, nullptr, nullptr}, {"here"}};
  AddTasks(&beta, &api_);
  AddLocations(&locations, &api_);
  const Reply queue = Send("GET", "/v2beta3/" + std::string(testing::kQueue), "",
                           "readMask=name,tombstoneTtl,stats.tasksCount");
  EXPECT_EQ(queue.status, 200);
  EXPECT_EQ(queue.body["tombstoneTtl"], "3600s");
  EXPECT_FALSE(queue.body.contains("taskTtl"));
  for (const std::string version : {"/v2", "/v2beta3"}) {
    const Reply listed = Send("GET", version + "/projects/p/locations");
    ASSERT_EQ(listed.body["locations"].size(), 2u) << version;
    EXPECT_EQ(listed.body["locations"][0]["locationId"], "here");
    EXPECT_EQ(Send("GET", version + "/projects/p/locations/l").status, 200);
    EXPECT_EQ(Send("GET", version + "/projects/p/locations/nowhere").status, 404);
    const Reply cmek = Send("GET", version + "/projects/p/locations/l/cmekConfig");
    EXPECT_EQ(cmek.body, (Json{{"name", "projects/p/locations/l/cmekConfig"}}));
  }
  const Reply set = Send("POST", kQueuePath + ":setIamPolicy",
                         R"({"policy": {"bindings": [{"role": "r", "members": ["m"]}]}})");
  EXPECT_EQ(set.status, 200);
  EXPECT_EQ(Send("POST", kQueuePath + ":getIamPolicy", "{}").body, set.body);
}

}  // namespace
}  // namespace sluice::front
