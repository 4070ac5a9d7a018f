// SPDX-License-Identifier: Apache-2.0
//
// Tests the JSON of explanations, with a fake engine. core/messages/explain_test.cc tests which
// reason applies when.
#include "admin/explain/messages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "front/pubsub/testing/message_engine.h"

namespace sluice::admin {
namespace {

using ::testing::HasSubstr;
using Json = nlohmann::json;

class ExplainMessages : public ::testing::Test {
 protected:
  Json Explain(std::string_view name) {
    explainer_.Explain(name, [this](net::HttpResponse response) { Take(response); });
    return response_;
  }
  Json Peek(std::string_view body) {
    explainer_.Peek(body, [this](net::HttpResponse response) { Take(response); });
    return response_;
  }
  void Take(const net::HttpResponse& response) {
    status_ = response.status;
    response_ = Json::parse(response.body);
  }
  core::testing::MessageMachineHarness& world() { return engine_.world(); }

  front::testing::MessageEngine engine_;
  env::InlineExecutor inline_;
  MessageExplainer explainer_{engine_, inline_};
  int status_ = 0;
  Json response_;
};

TEST_F(ExplainMessages, DistinguishesItsNamesFromThoseOfTasks) {
  EXPECT_TRUE(MessageExplainer::IsFor("projects/p/subscriptions/sub"));
  EXPECT_TRUE(MessageExplainer::IsFor("projects/p/subscriptions/sub/messages/1"));
  EXPECT_TRUE(MessageExplainer::IsFor("projects/p/topics/top"));
  EXPECT_FALSE(MessageExplainer::IsFor("projects/p/locations/topics/queues/q/tasks/t"));
  EXPECT_FALSE(MessageExplainer::IsFor("topics"));
}

TEST_F(ExplainMessages, ASubscriptionHasReasonsWarningsAndStats) {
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

TEST_F(ExplainMessages, ATopicWithoutSubscriptionsExplainsWhatHappensToItsMessages) {
  world().MakeTopic("top");
  EXPECT_THAT(Explain("projects/p/topics/top")["summary"].get<std::string>(), HasSubstr("dropped"));
  world().MakeTopic("kept", {.retention = absl::Hours(1)});
  const Json kept = Explain("projects/p/topics/kept");
  EXPECT_THAT(kept["summary"].get<std::string>(), HasSubstr("kept for 1h"));
  EXPECT_EQ(kept["retention"]["effective"], "1h");
}

TEST_F(ExplainMessages, InvalidRequestsAreRefused) {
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

TEST_F(ExplainMessages, APageOfABacklogHasMessagesAndTheNextPosition) {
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

TEST_F(ExplainMessages, LargeMessagesAreSpreadOverPages) {
  world().MakeTopic("top");
  world().MakeSubscription("sub", "top");
  world().PublishData("top", {std::string(kPeekBytesMax, 'x'), "b"});
  const Json first = Peek(R"({"subscription": "projects/p/subscriptions/sub"})");
  EXPECT_EQ(first["messages"].size(), 1u);
  EXPECT_EQ(first["next_after"], "1");
}

}  // namespace
}  // namespace sluice::admin
