// SPDX-License-Identifier: Apache-2.0
//
// Tests which tasks a page has and where the next one begins, with a fake engine.
#include "admin/tasks/task_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "admin/testing/run_call.h"
#include "engine/testing/fake_engine.h"

namespace sluice::admin {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using Json = nlohmann::json;

const QueueName kListedQueue = {{"p", "l"}, "q"};

class TaskListTest : public ::testing::Test {
 protected:
  TaskListTest() { engine_.time = absl::FromUnixSeconds(1896084000); }

  core::Task& Add(const std::string& id, Duration due_in = absl::ZeroDuration()) {
    auto body = std::make_shared<core::TaskBody>();
    body->sequence = engine_.tasks.size() + 1;
    body->task_id = id;
    body->request.url = "http://target.example/" + id;
    core::Task task{std::move(body), {}};
    task.progress.schedule_time = engine_.time + due_in;
    engine_.tasks.push_back(std::move(task));
    return engine_.tasks.back();
  }

  Json List(Json request) {
    for (const core::Task& task : engine_.tasks) {
      engine_.explanations[{kListedQueue, task.body->task_id}] = {task, {}};
    }
    request["queue"] = kListedQueue.ToString();
    const std::string body = request.dump();
    return Json::parse(RunCall(engine_, [&](Steps& steps) { return ListTasks(steps, body); }).body);
  }
  static std::vector<std::string> Ids(const Json& response) {
    std::vector<std::string> ids;
    for (const Json& task : response["tasks"]) {
      const auto name = task["name"].get<std::string>();
      ids.push_back(name.substr(name.rfind('/') + 1));
    }
    return ids;
  }

  engine::testing::FakeEngine engine_;
};

TEST_F(TaskListTest, SelectsByStateAndText) {
  Add("due");
  Add("later", absl::Hours(1));
  core::TaskProgress& failed = Add("failed", absl::Seconds(5)).progress;
  failed.dispatch_count = 2;
  failed.past = {{engine_.time, engine_.time + absl::Milliseconds(20), 503, 14}};
  failed.last_attempt = core::Attempt{.response_time = engine_.time};
  core::TaskProgress& sent = Add("sent").progress;
  sent.dispatch_count = 1;
  sent.last_attempt = core::Attempt{.dispatch_time = engine_.time};

  EXPECT_THAT(Ids(List(Json::object())), ElementsAre("due", "later", "failed", "sent"));
  EXPECT_THAT(Ids(List({{"state", "DUE"}})), ElementsAre("due"));
  EXPECT_THAT(Ids(List({{"state", "SCHEDULED"}})), ElementsAre("later"));
  EXPECT_THAT(Ids(List({{"state", "IN_FLIGHT"}})), ElementsAre("sent"));
  const Json retrying = List({{"state", "RETRYING"}});
  ASSERT_THAT(Ids(retrying), ElementsAre("failed"));
  EXPECT_EQ(retrying["tasks"][0]["attempts"][0]["http_status"], 503);
  EXPECT_EQ(retrying["tasks"][0]["state"], "RETRYING");
  EXPECT_THAT(Ids(List({{"filter", "EXAMPLE/LAT"}})), ElementsAre("later"));
}

TEST_F(TaskListTest, PagesHaveEachTaskOnce) {
  for (int i = 0; i < 10; ++i) Add(fmt::format("t{}", i));
  const Json first = List({{"page_size", 6}});
  EXPECT_THAT(first["tasks"], SizeIs(6));
  const Json second = List({{"page_size", 6}, {"page_token", first["next_page_token"]}});
  EXPECT_THAT(Ids(second), ElementsAre("t6", "t7", "t8", "t9"));
  EXPECT_FALSE(second.contains("next_page_token"));
  EXPECT_FALSE(List({{"page_size", 10}}).contains("next_page_token"));
}

TEST_F(TaskListTest, OneCallReadsABoundedNumberOfTasks) {
  for (std::size_t i = 0; i < kTasksReadMax + 1; ++i) Add(fmt::format("t{}", i));
  Add("wanted");
  const Json first = List({{"filter", "wanted"}});
  EXPECT_THAT(first["tasks"], IsEmpty());
  const Json second = List({{"filter", "wanted"}, {"page_token", first["next_page_token"]}});
  EXPECT_THAT(Ids(second), ElementsAre("wanted"));
}

TEST_F(TaskListTest, RejectsInvalidRequests) {
  for (const Json& request :
       {Json{{"state", "LOST"}}, Json{{"page_size", kTaskPageMax + 1}}, Json{{"page_token", "x"}},
        Json{{"filter", 1}}, Json{{"order", "name"}}}) {
    EXPECT_EQ(List(request)["error"]["code"], 400) << request;
  }
}

}  // namespace
}  // namespace sluice::admin
