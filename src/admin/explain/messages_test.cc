// SPDX-License-Identifier: Apache-2.0
//
// Tests the JSON of explanations, with a fake engine. core/messages/explain_test.cc tests which
// reason applies when.
#include "admin/explain/messages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "admin/messages/message_reading.h"
#include "admin/testing/run_call.h"
#include "front/pubsub/testing/message_engine.h"

namespace sluice::admin {
namespace {

using ::testing::HasSubstr;
using Json = nlohmann::json;

class ExplainMessagesTest : public ::testing::Test {
 protected:
  Json Explain(std::string_view name, MessageAccess access = {}) {
    Take(RunCall(engine_, [&](Steps& steps) { return ExplainMessages(steps, name, access); }));
    return response_;
  }
  Json Peek(std::string_view body) {
    Take(RunCall(engine_, [&](Steps& steps) { return PeekBacklog(steps, body); }));
    return response_;
  }
  /// The text of the warning; empty: there is none.
  static std::string Warning(const Json& explanation, const std::string& reason) {
    for (const Json& each : explanation["warnings"]) {
      if (each["reason"] == reason) return each["text"];
    }
    return "";
  }
  void Take(const net::HttpResponse& response) {
    status_ = response.status;
    response_ = Json::parse(response.body);
  }
  core::testing::MessageMachineHarness& world() { return engine_.world(); }

  front::testing::MessageEngine engine_;
  int status_ = 0;
  Json response_;
};

TEST_F(ExplainMessagesTest, DistinguishesItsNamesFromThoseOfTasks) {
  EXPECT_TRUE(NamesTopicOrSubscription("projects/p/subscriptions/sub"));
  EXPECT_TRUE(NamesTopicOrSubscription("projects/p/subscriptions/sub/messages/1"));
  EXPECT_TRUE(NamesTopicOrSubscription("projects/p/topics/top"));
  EXPECT_FALSE(NamesTopicOrSubscription("projects/p/locations/topics/queues/q/tasks/t"));
  EXPECT_FALSE(NamesTopicOrSubscription("topics"));
}

TEST_F(ExplainMessagesTest, ASubscriptionHasReasonsWarningsAndStats) {
  world().MakeTopic("top");
  world().MakeTopic("dead");
  core::SubscriptionConfig config;
  config.dead_letters = core::DeadLetterPolicy{{"p", "dead"}, 7};
  world().MakeSubscription("sub", "top", config);
  world().PublishData("top", {"a", "b"}, "key");
  const Json response = Explain("projects/p/subscriptions/sub/messages/1");
  EXPECT_EQ(status_, 200);
  EXPECT_EQ(response["waits"][0]["reason"], "NO_RECEIVER");
  EXPECT_EQ(response["summary"], response["waits"][0]["text"]);
  EXPECT_EQ(response["warnings"][0]["reason"], "DEAD_LETTERS_UNREAD");
  EXPECT_THAT(response["warnings"][0]["text"].get<std::string>(),
              HasSubstr("projects/p/topics/dead"));
  EXPECT_EQ(response["backlog"], 2);
  EXPECT_EQ(response["retention"]["asked"], "7d");
  EXPECT_EQ(response["message"]["message_id"], "1");
  EXPECT_EQ(response["message"]["ordering_key"], "key");
}

TEST_F(ExplainMessagesTest, ATopicWithoutSubscriptionsExplainsWhatHappensToItsMessages) {
  world().MakeTopic("top");
  EXPECT_THAT(Explain("projects/p/topics/top")["summary"].get<std::string>(), HasSubstr("dropped"));
  world().MakeTopic("kept", {.retention = absl::Hours(1)});
  const Json kept = Explain("projects/p/topics/kept");
  EXPECT_THAT(kept["summary"].get<std::string>(), HasSubstr("kept for 1h"));
  EXPECT_EQ(kept["retention"]["effective"], "1h");
}

constexpr MessageAccess kMayReadAll{ResponseAccess::kAllowed, true, true};

TEST_F(ExplainMessagesTest, AMessageThatWaitsForASubscriptionOfItsDeadLetterTopicSaysSo) {
  world().MakeTopic("top");
  world().MakeTopic("dead");
  world().MakeSubscription("sub", "top",
                           {.dead_letters = core::DeadLetterPolicy{{"p", "dead"}, 5}});
  world().PublishData("top", {"bad"});
  for (int i = 0; i < 5; ++i) world().Nack("sub", world().Pull("sub"));
  EXPECT_THAT(Warning(Explain("projects/p/subscriptions/sub"), "MESSAGE_FAILING"),
              HasSubstr("until its dead letter topic has a subscription"));
  world().MakeSubscription("picky", "dead", {.filter = "attributes:never"});
  world().RunFor(absl::Seconds(10));  // the longest backoff after the last attempt
  world().Nack("sub", world().Pull("sub"));
  EXPECT_THAT(
      Warning(Explain("projects/p/subscriptions/sub"), "MESSAGE_FAILING"),
      ::testing::AllOf(
          HasSubstr("filters of all subscriptions of dead letter topic projects/p/topics/dead"),
          HasSubstr("a subscription without a filter")));
  world().MakeSubscription("all", "dead");
  world().RunFor(absl::Seconds(10));
  world().Nack("sub", world().Pull("sub"));
  EXPECT_EQ(Explain("projects/p/subscriptions/all")["backlog"], 1) << "the advice works";
}

TEST_F(ExplainMessagesTest, AFailingMessageIsNamedAndItsKeyOnlyToThoseWhoMayPeek) {
  world().MakeTopic("top");
  world().MakeSubscription("sub", "top", {.is_ordered = true});
  world().PublishData("top", {"bad", "b", "c"}, "customer\n12");
  world().Nack("sub", world().Pull("sub", 1));
  EXPECT_EQ(Explain("projects/p/subscriptions/sub")["status"], "HEALTHY");
  world().Nack("sub", world().Pull("sub", 1));
  const Json all = Explain("projects/p/subscriptions/sub", kMayReadAll);
  EXPECT_EQ(all["status"], "FAILING");
  EXPECT_EQ(all["failing_message"],
            Json({{"id", "1"}, {"failures", 2}, {"blocked", 2}, {"ordering_key", "customer\n12"}}));
  EXPECT_THAT(Warning(all, "MESSAGE_FAILING"), HasSubstr("message 1 has failed 2 times"));
  EXPECT_THAT(Warning(all, "KEY_BLOCKED"),
              HasSubstr(R"(2 messages of ordering key "customer\n12")"));
  EXPECT_THAT(Explain("projects/p/subscriptions/sub").dump(),
              ::testing::Not(HasSubstr("customer")));
  EXPECT_FALSE(Explain("projects/p/subscriptions/sub/messages/1")["message"].contains("data"));
  EXPECT_EQ(Explain("projects/p/subscriptions/sub/messages/2", kMayReadAll)["message"]["data"],
            "Yg==");
}

TEST_F(ExplainMessagesTest, AFailedPushHasItsResponseForThoseWhoMayReadIt) {
  world().MakeTopic("top");
  core::SubscriptionConfig config;
  config.push = core::PushTarget{.endpoint = "http://x/"};
  world().MakeSubscription("sub", "top", config);
  world().PublishData("top", {"a"});
  world().machine().PushFinished(
      world().pushes().at(0).id,
      {.kind = core::PushOutcome::Kind::kRefused,
       .http_status = 302,
       .response = std::make_shared<core::KeptResponse>(core::KeptResponse{.location = "/login"})},
      world().now());
  const Json all = Explain("projects/p/subscriptions/sub/messages/1", kMayReadAll);
  EXPECT_EQ(all["status"], "FAILING");
  EXPECT_THAT(Warning(all, "PUSH_FAILING"), HasSubstr("a redirect to /login"));
  EXPECT_EQ(all["push_failures"][0]["response"]["location"], "/login");
  EXPECT_EQ(all["message"]["push_failures"], all["push_failures"]);
  EXPECT_EQ(all["push"]["last_failure"], all["push_failures"][0]);
  EXPECT_THAT(Explain("projects/p/subscriptions/sub/messages/1").dump(),
              ::testing::Not(HasSubstr("/login")));
  world().RunFor(absl::Seconds(2));
  world().FinishPush(world().pushes().at(1), true);
  EXPECT_EQ(Explain("projects/p/subscriptions/sub")["status"], "HEALTHY");
}

TEST_F(ExplainMessagesTest, MessagesThatNeverArriveAreExplained) {
  world().MakeTopic("top");
  world().PublishData("top", {"early"});
  world().MakeSubscription("messages", "top", {.filter = "attributes:Kind"});
  const Json early = Explain("projects/p/subscriptions/messages/messages/1");
  EXPECT_EQ(early["message"]["waits"][0]["reason"], "BEFORE_SUBSCRIPTION");
  EXPECT_THAT(Warning(early, "BEFORE_SUBSCRIPTION"), HasSubstr("1 message before"));
  EXPECT_THAT(Warning(Explain("projects/p/topics/top"), "NO_SUBSCRIPTION"),
              HasSubstr("1 message "));
  world().Publish("top", {{"a", "", {{"kind", "paid"}}}});
  const Json picky = Explain("projects/p/subscriptions/messages", kMayReadAll);
  EXPECT_THAT(Warning(picky, "FILTER_DROPS_ALL"), HasSubstr("attributes of the first: kind"));
  EXPECT_EQ(Warning(picky, "BEFORE_SUBSCRIPTION"), "");
  ASSERT_TRUE(world().machine().DetachSubscription({"p", "messages"}).ok());
  EXPECT_EQ(Explain("projects/p/subscriptions/messages")["status"], "PAUSED");
}

TEST_F(ExplainMessagesTest, InvalidRequestsAreRefused) {
  world().MakeTopic("top");
  world().MakeSubscription("sub", "top");
  Explain("projects/p/subscriptions/none");
  EXPECT_EQ(status_, 404);
  Explain("projects/p/subscriptions/sub/messages/1");
  EXPECT_EQ(status_, 404);
  Explain("projects/p/subscriptions/sub/messages/x");
  EXPECT_EQ(status_, 400);
  Explain("projects/p/subscriptions/s%2");
  EXPECT_EQ(status_, 400);
  for (const char* body :
       {"", "{}", R"({"subscription": 1})",
        R"({"subscription": "projects/p/subscriptions/sub", "x": 1})",
        R"({"subscription": "projects/p/subscriptions/sub", "after": 1})",
        R"({"subscription": "projects/p/subscriptions/sub", "after": "-1"})",
        R"({"subscription": "projects/p/subscriptions/sub", "page_size": 0})",
        R"({"subscription": "projects/p/subscriptions/sub", "page_size": 1001})"}) {
    Peek(body);
    EXPECT_EQ(status_, 400) << body;
  }
}

TEST_F(ExplainMessagesTest, APageOfABacklogHasMessagesAndTheNextPosition) {
  world().MakeTopic("top");
  world().MakeSubscription("sub", "top");
  world().Publish("top", {{"hi", "", {{"a", "1"}}}, {"b"}});
  const Json first = Peek(R"({"subscription": "projects/p/subscriptions/sub", "page_size": 1})");
  ASSERT_EQ(first["messages"].size(), 1u);
  EXPECT_EQ(first["messages"][0]["data"], "aGk=");
  EXPECT_EQ(first["messages"][0]["attributes"]["a"], "1");
  EXPECT_EQ(first["next_after"], "1");
  const Json rest = Peek(R"({"subscription": "projects/p/subscriptions/sub", "after": "1"})");
  ASSERT_EQ(rest["messages"].size(), 1u);
  EXPECT_EQ(rest["messages"][0]["message_id"], "2");
  EXPECT_FALSE(rest.contains("next_after"));
}

TEST_F(ExplainMessagesTest, LargeMessagesAreSpreadOverPages) {
  world().MakeTopic("top");
  world().MakeSubscription("sub", "top");
  world().PublishData("top", {std::string(kPeekBytesMax, 'x'), "b"});
  const Json first = Peek(R"({"subscription": "projects/p/subscriptions/sub"})");
  EXPECT_EQ(first["messages"].size(), 1u);
  EXPECT_EQ(first["next_after"], "1");
}

TEST_F(ExplainMessagesTest, AKeyIsBlockedFromItsFirstFailureEvenIfAnotherMessageFailsMore) {
  world().MakeTopic("top");
  world().MakeSubscription("sub", "top", {.is_ordered = true});
  world().PublishData("top", {"alone"});
  for (int i = 0; i < 3; ++i) world().Nack("sub", world().Pull("sub"));
  world().PublishData("top", {"opened", "closed"}, "ann");
  std::vector<core::DeliveredMessage> held = world().Pull("sub");
  EXPECT_EQ(Warning(Explain("projects/p/subscriptions/sub"), "KEY_BLOCKED"), "");
  std::erase_if(held, [](const auto& each) { return each.view().data() != "opened"; });
  world().Nack("sub", held);
  const Json all = Explain("projects/p/subscriptions/sub", kMayReadAll);
  EXPECT_THAT(Warning(all, "KEY_BLOCKED"), HasSubstr("message 2 has failed"));
  EXPECT_EQ(all["blocking_message"],
            Json({{"id", "2"}, {"failures", 1}, {"blocked", 1}, {"ordering_key", "ann"}}));
  EXPECT_EQ(all["failing_message"]["id"], "1");
}

}  // namespace
}  // namespace sluice::admin
