// SPDX-License-Identifier: Apache-2.0
//
// Tests the permissions and the bounds of a search, with a fake engine. No predefined role may list
// tasks without reading their bodies, so a running server cannot show that case.
// tests/server/history_test.py tests what a search finds.
#include "admin/tasks/queue_search.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "access/authenticator.h"
#include "admin/tasks/history_handlers.h"
#include "admin/testing/run_call.h"
#include "engine/testing/fake_engine.h"
#include "env/executor.h"

namespace sluice::admin::queue_search_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Json = nlohmann::json;

constexpr const char* kGeneratedId = "9876504711000000000";

class QueueSearchTest : public ::testing::Test {
 protected:
  QueueSearchTest() { engine_.queues[queue_].name = queue_; }

  core::Task NewTask(const std::string& id, const std::string& text) {
    auto body = std::make_shared<core::TaskBody>();
    body->sequence = ++last_sequence_;
    body->task_id = id;
    body->is_generated_id = id == kGeneratedId;
    body->request.url = "http://target.example/";
    body->request.body = text;
    return {std::move(body), {}};
  }
  void AddWaiting(const std::string& id, const std::string& text) {
    engine_.tasks.push_back(NewTask(id, text));
    engine_.explanations[{queue_, id}] = {engine_.tasks.back(), {}};
  }

  Json Call(handlers::Stepped handler, Json body, access::PermissionSet permissions) {
    auto caller = std::make_shared<access::Caller>();
    caller->identity.member = "user:ann@example.com";
    const access::Binding binding{
        permissions, {caller->identity.member}, {access::ResourcePattern::Of(queue_.ToString())}};
    caller->grants = access::Grants({binding}, caller->identity);
    body["queue"] = queue_.ToString();
    net::HttpRequest request;
    request.caller = caller;
    request.body = body.dump();
    handlers::Dependencies parts;
    parts.engine = &engine_;
    parts.worker = &inline_;
    handlers::Context api(parts);
    return Json::parse(RunCall(engine_, std::bind_front(handler, std::ref(api), request)).body);
  }
  Json Search(Json body, access::PermissionSet permissions) {
    return Call(&handlers::SearchTasks, std::move(body), permissions);
  }
  static std::vector<std::string> Ids(const Json& response) {
    std::vector<std::string> ids;
    for (const Json& task : response.at("tasks")) {
      const auto name = task["name"].get<std::string>();
      ids.push_back(name.substr(name.rfind('/') + 1));
    }
    return ids;
  }

  const QueueName queue_ = {{"p", "l"}, "q"};
  core::Sequence last_sequence_ = 0;
  env::InlineExecutor inline_;
  engine::testing::FakeEngine engine_;
};

constexpr access::PermissionSet kFullView{"cloudtasks.tasks.fullView"};
constexpr access::PermissionSet kDeadLetters{"sluice.deadLetters.list"};

TEST_F(QueueSearchTest, BodiesAndDeadLettersMatchOnlyForCallersWhoMayReadThem) {
  AddWaiting("task-waiting", "a secret");
  engine_.dead_letters.push_back({.task = NewTask("task-dead", "a secret")});
  engine_.history.push_back(
      {queue_, 1, {.task_id = "task-done", .body = NewTask("task-done", "a secret").body}});
  const Json in_bodies = {{"text", "secret"}};

  EXPECT_THAT(Ids(Search(in_bodies, kFullView | kDeadLetters)),
              ElementsAre("task-waiting", "task-dead", "task-done"));
  EXPECT_THAT(Ids(Search(in_bodies, kFullView)), ElementsAre("task-waiting", "task-done"));
  const Json denied = Search(in_bodies, kDeadLetters);
  EXPECT_THAT(Ids(denied), IsEmpty());
  EXPECT_THAT(denied["searched"]["summary"].get<std::string>(), HasSubstr("skipped bodies"));
  EXPECT_EQ(denied, Search({{"text", "absent"}}, kDeadLetters)) << "nothing reveals the match";
  EXPECT_THAT(Ids(Search({{"text", "task-"}}, kDeadLetters)),
              ElementsAre("task-waiting", "task-dead", "task-done"));

  const Json in_history = {{"search", "secret"}};
  EXPECT_THAT(Ids(Call(&handlers::ListHistory, in_history, kFullView)), ElementsAre("task-done"));
  EXPECT_THAT(Ids(Call(&handlers::ListHistory, in_history, kDeadLetters)), IsEmpty());

  // Another caller's token can point into the dead letters, but it grants nothing.
  const Json first = Search({{"text", "task-"}, {"page_size", 1}}, kDeadLetters);
  EXPECT_THAT(Ids(Search({{"text", "task-"}, {"page_token", first["next_page_token"]}}, kFullView)),
              ElementsAre("task-done"));
}

TEST_F(QueueSearchTest, AGeneratedOrHashedIdMatchesOnlyFromItsStart) {
  const std::string hashed = "abcdef4711" + std::string(54, '0');
  const std::string copy = std::string(kGeneratedId) + "-sluice-replay-fix-14711";
  const std::string chosen = "1111114711000000000";  // only looks like a generated id
  AddWaiting(kGeneratedId, "");
  AddWaiting(hashed, "");
  AddWaiting(copy, "");
  AddWaiting(chosen, "");
  AddWaiting("order-4711", "");
  // Without its request, an entry does not say who chose the id.
  engine_.history.push_back({queue_, 1, {.task_id = "2222224711000000000"}});
  const auto found = [this](const char* text) { return Ids(Search({{"text", text}}, kFullView)); };

  EXPECT_THAT(found("4711"), ElementsAre(chosen, "order-4711"));
  EXPECT_THAT(found("98765"), ElementsAre(kGeneratedId, copy));
  EXPECT_THAT(found("ABCDEF47"), ElementsAre(hashed));
  EXPECT_THAT(found("replay-fix"), ElementsAre(copy));
}

TEST_F(QueueSearchTest, OneCallIsBoundedAndALateExactMatchStillComesFirst) {
  constexpr std::size_t kPerCall =
      handlers::kSearchStepsPerCall * handlers::kWaitingTasksPerSearchStep;
  AddWaiting("order-10", "");
  while (engine_.tasks.size() < kPerCall) engine_.tasks.push_back(NewTask("other", ""));
  AddWaiting("order-1", "");

  const Json first = Search({{"text", "order-1"}}, kFullView);
  EXPECT_THAT(Ids(first), IsEmpty());
  EXPECT_EQ(first["searched"]["tasks_read"], kPerCall);
  EXPECT_THAT(first["searched"]["summary"].get<std::string>(),
              HasSubstr("So far, the search has covered the waiting tasks created up to"));
  EXPECT_THAT(
      Ids(Search({{"text", "order-1"}, {"page_token", first["next_page_token"]}}, kFullView)),
      ElementsAre("order-1", "order-10"));
}

}  // namespace
}  // namespace sluice::admin::queue_search_test
