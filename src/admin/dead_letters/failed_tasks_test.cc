// SPDX-License-Identifier: Apache-2.0
//
// Tests how failed and ended tasks are explained, searched, grouped, redriven and deleted, with the
// real state machine.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/dead_letters/dead_letter_groups.h"
#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/dead_letters/dead_letters.h"
#include "admin/explain/queue.h"
#include "admin/explain/task.h"
#include "admin/tasks/task_list.h"
#include "admin/tasks/task_search.h"
#include "admin/testing/run_call.h"
#include "front/tasks/testing/machine_engine.h"

namespace sluice::admin::failed_tasks_test {
namespace {

using core::testing::TestQueue;
using core::testing::TestTask;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using Json = nlohmann::json;

class FailedTasks : public ::testing::Test {
 protected:
  static core::TaskLimits Limits() {
    core::TaskLimits limits;
    limits.throttles = false;
    return limits;
  }

  void SetUp() override {
    world().DisableLedgerChecks();
    ASSERT_TRUE(world().CreateQueue("q").ok());
    SetMaxAttempts(1);
  }
  void SetMaxAttempts(int count) {
    core::QueuePatch patch;
    patch.max_attempts = count;
    ASSERT_TRUE(world().UpdateQueue("q", patch).ok());
  }

  /// Creates a task, whose first attempt gets this response.
  void Attempt(const std::string& id, int http_status, const std::string& text = "") {
    core::NewTask task;
    task.task_id = id;
    task.request.url = "http://target.example/hook";
    task.request.body = "payload of " + id;
    ASSERT_TRUE(world().CreateTask("q", std::move(task)).ok());
    FinishNext(http_status, text);
  }
  void FinishNext(int http_status, const std::string& text = "") {
    world().Settle();
    while (world().open().empty()) world().RunUntil(world().machine().NextDeadline());
    world().RunFor(absl::Milliseconds(20));
    core::KeptResponse response;
    response.body = text;
    core::AttemptOutcome outcome;
    outcome.http_status = http_status;
    if (!text.empty()) outcome.response = std::make_shared<const core::KeptResponse>(response);
    world().Finish(world().open().front().id, outcome);
  }

  Json Call(Steps::Handler handler) {
    response_ = Json::parse(RunCall(engine_, std::move(handler), has_client_left_).body);
    return response_;
  }
  Json Letters(std::string_view verb, Json body = Json::object()) {
    body["queue"] = TestQueue("q").ToString();
    DeadLetterRequest request = ParseDeadLetterRequest(verb, body.dump()).value();
    request.responses = access_;
    return Call([&](Steps& steps) { return RunDeadLetters(steps, request); });
  }
  Json Explain(std::string_view id) {
    return Call(
        [&](Steps& steps) { return FindAndExplainTask(steps, TestTask("q", id), access_, false); });
  }
  Json List(Json body) {
    body["queue"] = TestQueue("q").ToString();
    return Call(
        [this, text = body.dump()](Steps& steps) { return ListTasks(steps, text, access_); });
  }
  Json Queue() {
    return Call([this](Steps& steps) { return ExplainQueue(steps, TestQueue("q"), access_); });
  }
  static std::vector<std::string> Ids(const Json& rows) {
    std::vector<std::string> ids;
    for (const Json& row : rows) {
      const auto name = (row.is_string() ? row : row["name"]).get<std::string>();
      ids.push_back(name.substr(name.rfind('/') + 1));
    }
    return ids;
  }
  core::testing::MachineHarness& world() { return engine_.harness(); }

  front::testing::MachineEngine engine_{Limits()};
  ResponseAccess access_ = ResponseAccess::kAllowed;
  Json response_;
  bool has_client_left_ = false;
};

TEST_F(FailedTasks, APartialCountStopsAtItsLimitAndAnActionCoversOnlyWhatItCounted) {
  // Large bodies reach the limit with few tasks.
  constexpr std::size_t kBodyBytes = std::size_t{1} << 20;
  constexpr std::size_t kCounted = kPartialScanBytesMax / kBodyBytes;
  for (std::size_t i = 0; i < kCounted + 2; ++i) {
    core::NewTask task;
    task.request.url = "http://target.example/hook";
    task.request.body.assign(kBodyBytes, 'x');
    ASSERT_TRUE(world().CreateTask("q", std::move(task)).ok());
    FinishNext(i == kCounted + 1 ? 410 : 400);
  }
  const Json all = Letters("groups");
  EXPECT_EQ(all["is_complete"], true);
  const Json part = Letters("groups", {{"allow_partial", true}});
  EXPECT_EQ(part["is_complete"], false);
  EXPECT_EQ(part["count"], kCounted);

  Json rare = {{"cause", all["groups"][1]["cause"]}, {"allow_partial", true}};
  const Json first_page = Letters("list", rare);
  EXPECT_THAT(first_page["dead_letters"], IsEmpty());
  rare["page_token"] = first_page["next_page_token"];
  EXPECT_EQ(Letters("list", rare)["dead_letters"].size(), 1u);

  EXPECT_EQ(Letters("delete", {{"through", part["through"]}})["deleted"], kCounted);
  EXPECT_EQ(Letters("groups")["count"], 2);
  for (const char* through : {"", "7", "_7", "1.2_", "x_7"}) {
    const Json request = {{"queue", TestQueue("q").ToString()}, {"through", through}};
    EXPECT_FALSE(ParseDeadLetterRequest("delete", request.dump()).ok()) << through;
  }
}

TEST_F(FailedTasks, AScanStopsWhenItsClientHasLeftButADeleteGoesOn) {
  constexpr std::size_t kLetters = kLettersPerScanStep + 5;
  for (std::size_t i = 0; i < kLetters; ++i) Attempt(std::to_string(i), 400);
  has_client_left_ = true;
  EXPECT_EQ(Letters("groups")["is_complete"], false);
  EXPECT_TRUE(Letters("list", {{"filter", "nowhere"}}).contains("next_page_token"));
  EXPECT_EQ(Letters("delete", {{"filter", "payload"}})["deleted"], kLetters);
}

TEST_F(FailedTasks, ATaskIsFoundByItsNameInEveryState) {
  SetMaxAttempts(2);
  Attempt("t", 422, "unsupported currency");
  Json task = Explain("t");
  EXPECT_EQ(task["state"], "RETRYING");
  EXPECT_EQ(task["attempts"][0]["response"]["text"], "unsupported currency");
  EXPECT_THAT(task["summary"].dump(), HasSubstr("failed (HTTP 422: unsupported currency)"));
  EXPECT_EQ(Queue()["last_failure"]["text"], "HTTP 422: unsupported currency");

  FinishNext(500, "crashed");
  task = Explain("t");
  EXPECT_EQ(task["state"], "DEAD_LETTER");
  EXPECT_EQ(task["dead_letter"], Letters("list")["dead_letters"][0]);
  EXPECT_THAT(task["summary"].dump(), HasSubstr("HTTP 500: crashed"));

  Letters("redrive", {{"tasks", {"t"}}});
  FinishNext(204);
  task = Explain("t");
  EXPECT_EQ(task["state"], "COMPLETED");
  EXPECT_EQ(task["http_status"], 204);
  EXPECT_EQ(task["latency_seconds"], 0.02);
  EXPECT_EQ(Explain("other")["error"]["code"], 404);
}

TEST_F(FailedTasks, TheLatestUseOfANameIsExplained) {
  for (const auto& [http_status, text] :
       {std::pair(400, "HTTP 400"), std::pair(200, "HTTP 200"), std::pair(500, "HTTP 500")}) {
    Attempt("t", http_status);
    EXPECT_THAT(Explain("t")["summary"].dump(), HasSubstr(text));
    world().RunFor(2 * core::kTombstoneTtlDefault);
  }
}

TEST_F(FailedTasks, CompletedTasksAreListedLatestFirst) {
  for (const char* id : {"a1", "b", "a2", "a3"}) Attempt(id, 200);
  Json request = {{"state", "COMPLETED"}, {"page_size", 3}};
  const Json first = List(request);
  EXPECT_THAT(Ids(first["tasks"]), ElementsAre("a3", "a2", "b"));
  request["page_token"] = first["next_page_token"];
  EXPECT_THAT(Ids(List(request)["tasks"]), ElementsAre("a1"));
  EXPECT_FALSE(response_.contains("next_page_token"));
  EXPECT_THAT(Ids(List({{"state", "COMPLETED"}, {"filter", "A2"}})["tasks"]), ElementsAre("a2"));
  EXPECT_THAT(List(Json::object())["tasks"], IsEmpty());
}

TEST_F(FailedTasks, ARepeatedResponseIsShownForTheFirstAndTheLatestAttempts) {
  SetMaxAttempts(static_cast<int>(kRepeatedResponsesShownMax) + 2);
  Attempt("t", 500, "crashed");
  for (std::size_t i = 0; i <= kRepeatedResponsesShownMax; ++i) FinishNext(500, "crashed");
  Json attempts = Explain("t")["attempts"];
  EXPECT_TRUE(attempts[0].contains("response"));
  EXPECT_FALSE(attempts[1].contains("response"));
  EXPECT_EQ(attempts[1]["same_response"], true);
  EXPECT_TRUE(attempts[2].contains("response"));
}

TEST_F(FailedTasks, ATaskIdSelectsItsOwnDeadLetter) {
  for (const char* id : {"3", "1", "2"}) Attempt(id, 422);
  const Json deleted = Letters("delete", {{"tasks", {"1", "9"}}});
  EXPECT_THAT(Ids(deleted["deleted_tasks"]), ElementsAre("1"));
  EXPECT_THAT(deleted["not_found"], ElementsAre("9"));
  EXPECT_THAT(Ids(Letters("delete", {{"ids", {"1", "2"}}})["deleted_tasks"]), ElementsAre("3"));
  EXPECT_THAT(response_["not_found"], ElementsAre("2"));
  const std::string name = TestTask("q", "2").ToString();
  EXPECT_THAT(Ids(Letters("list", {{"tasks", {name}}})["dead_letters"]), ElementsAre("2"));
}

TEST_F(FailedTasks, SearchesAndGroupsSpanSeveralSteps) {
  constexpr std::size_t kCount = kLettersPerScanStep + 44;
  for (std::size_t i = 0; i < kCount; ++i) {
    Attempt(fmt::format("t{}", i), 422,
            fmt::format("{} in request {}", i % 140 == 0 ? "missing field" : "bad currency", i));
  }
  Json page = Letters("list", {{"filter", "MISSING"}, {"page_size", 2}});
  EXPECT_THAT(Ids(page["dead_letters"]), ElementsAre("t0", "t140"));
  page = Letters("list", {{"filter", "MISSING"}, {"page_token", page["next_page_token"]}});
  EXPECT_THAT(Ids(page["dead_letters"]), ElementsAre("t280"));
  EXPECT_FALSE(page.contains("next_page_token"));
  EXPECT_EQ(Letters("groups", {{"filter", "payload of t299"}})["count"], 1);
  EXPECT_EQ(Explain("t299")["state"], "DEAD_LETTER");

  Json groups = Letters("groups")["groups"];
  ASSERT_EQ(groups.size(), 2U);
  EXPECT_EQ(groups[0]["count"], kCount - 3);
  EXPECT_EQ(groups[1]["text"], "HTTP 422: missing field in request 280");
  EXPECT_EQ(groups[1]["example"]["cause"], groups[1]["cause"]);
  EXPECT_EQ(Letters("redrive", {{"cause", groups[0]["cause"]}})["redriven"], kCount - 3);
  EXPECT_THAT(Ids(Letters("delete", {{"all", true}})["deleted_tasks"]),
              ElementsAre("t0", "t140", "t280"));
}

TEST_F(FailedTasks, OnlyTheLargestGroupsAreReturned) {
  EXPECT_THAT(Letters("groups")["groups"], IsEmpty());
  for (std::size_t i = 0; i <= kDeadLetterGroupsMax; ++i) {
    Attempt(fmt::format("t{}", i), 400 + static_cast<int>(i));
  }
  Attempt("again", 400);
  Json result = Letters("groups");
  EXPECT_EQ(result["groups"].size(), kDeadLetterGroupsMax);
  EXPECT_EQ(result["groups"][0]["http_status"], 400);
  EXPECT_EQ(result["count"], kDeadLetterGroupsMax + 2);
  EXPECT_EQ(result["other_count"], 1);
}

TEST_F(FailedTasks, ACallerWithoutThePermissionLearnsNothingOfResponses) {
  Attempt("a", 422, "secret one");
  Attempt("b", 422, "secret two");
  SetMaxAttempts(2);
  Attempt("live", 422, "secret three");
  const Json cause = Letters("groups")["groups"][0]["cause"];

  access_ = ResponseAccess::kDenied;
  EXPECT_EQ(Letters("groups")["groups"].size(), 1U);
  EXPECT_THAT(Letters("list", {{"filter", "secret"}})["dead_letters"], IsEmpty());
  EXPECT_THAT(Letters("list", {{"cause", cause}})["dead_letters"], IsEmpty());
  EXPECT_EQ(Letters("delete", {{"filter", "secret"}})["deleted"], 0);
  for (const Json& response : {Letters("groups"), Letters("list", {{"view", "FULL"}}), Explain("a"),
                               Explain("live"), List(Json::object()), Queue()}) {
    EXPECT_THAT(response.dump(), HasSubstr("PERMISSION"));
    EXPECT_THAT(response.dump(), Not(HasSubstr("secret")));
    EXPECT_THAT(response.dump(), Not(HasSubstr("c2VjcmV0")));  // in base64
  }
}

}  // namespace
}  // namespace sluice::admin::failed_tasks_test
