// SPDX-License-Identifier: Apache-2.0
//
// Tests the calls `messages:*` with a fake engine.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "admin/messages/message_groups.h"
#include "admin/messages/message_reading.h"
#include "admin/messages/message_removal.h"
#include "admin/testing/run_call.h"
#include "base/dead_letter_attributes.h"
#include "front/pubsub/testing/message_engine.h"

namespace sluice::admin::message_calls_test {
namespace {

using core::testing::DataOf;
using core::testing::TestMessage;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Json = nlohmann::json;

TestMessage Letter(const std::string& data, const std::string& source) {
  return {data,
          "",
          {{std::string(kDeadLetterSubscriptionAttribute), source},
           {std::string(kDeadLetterProjectAttribute), "p"},
           {"dead-letter-reason", "exit code 65"}}};
}

std::vector<std::string> IdsIn(const Json& page) {
  std::vector<std::string> ids;
  for (const Json& each : page["messages"]) ids.push_back(each["message_id"]);
  return ids;
}

class MessageCalls : public ::testing::Test {
 protected:
  MessageCalls() {
    for (const char* topic : {"top", "dead"}) world().MakeTopic(topic);
    for (const char* each : {"one", "two"}) world().MakeSubscription(each, "top");
    world().MakeSubscription("letters", "dead");
  }

  template <typename Function>
  Json Call(Function function, Json body) {
    if (!body.contains("topic")) body["subscription"] = "projects/p/subscriptions/letters";
    const std::string text = body.dump();
    const net::HttpResponse response =
        RunCall(engine_, [&](Steps& steps) { return function(steps, text); });
    status_ = response.status;
    return Json::parse(response.body);
  }
  Json Redrive(const Json& body) {
    const PermissionCheck allows = [this](std::string_view, std::string_view resource) {
      return resource.find(forbidden_) == std::string_view::npos;
    };
    return Call(std::bind_back(RedriveFromBacklog, allows), body);
  }
  core::testing::MessageMachineHarness& world() { return engine_.world(); }

  front::testing::MessageEngine engine_;
  std::string forbidden_ = "secret";
  int status_ = 0;
};

TEST_F(MessageCalls, PeekSearchesDataAttributesKeysAndIdsAcrossSteps) {
  world().Publish("dead", core::testing::Messages(1500));
  world().Publish("dead", {{"in CHF"}, {"", "chf-1"}, {"", "", {{"currency", "Chf"}}}, {"EUR"}});
  world().ledger().DropFromMemory();
  const Json first = Call(PeekBacklog, {{"filter", "chf"}, {"page_size", 2}});
  EXPECT_THAT(IdsIn(first), ElementsAre("1501", "1502"));
  const Json rest = Call(PeekBacklog, {{"filter", "chf"}, {"after", first["next_after"]}});
  EXPECT_THAT(IdsIn(rest), ElementsAre("1503"));
  EXPECT_FALSE(rest.contains("next_after"));
  EXPECT_THAT(IdsIn(Call(PeekBacklog, {{"filter", "currency=chf"}})), ElementsAre("1503"));
  EXPECT_THAT(IdsIn(Call(PeekBacklog, {{"filter", "1504"}})), ElementsAre("1504"));
}

TEST_F(MessageCalls, ASearchEndsAtItsLimitAndSaysWhereToContinue) {
  world().Publish("dead", core::testing::Messages(static_cast<int>(kSearchMessagesMax) + 1));
  EXPECT_EQ(Call(PeekBacklog, {{"filter", "x"}})["next_after"], std::to_string(kSearchMessagesMax));
}

TEST_F(MessageCalls, TailStartsAtTheLatestMatchesAndContinuesInOrder) {
  const auto tail = [this](Json body) {
    body["topic"] = "projects/p/topics/top";
    body["page_size"] = 2;
    body["filter"] = "x";
    return Call(TailTopic, body);
  };
  EXPECT_EQ(tail({})["next_after"], "0");
  world().PublishData("top", {"x", "x", "x", "y"});
  const Json latest = tail({});
  EXPECT_THAT(IdsIn(latest), ElementsAre("2", "3"));
  EXPECT_EQ(latest["next_after"], "4");
  EXPECT_EQ(latest["messages"][0]["data"], "eA==");
  const Json oldest = tail({{"after", "0"}});
  EXPECT_THAT(IdsIn(oldest), ElementsAre("1", "2"));
  EXPECT_EQ(oldest["next_after"], "2");
  Call(TailTopic, {{"topic", "projects/p/topics/none"}});
  EXPECT_EQ(status_, 404);
}

TEST_F(MessageCalls, LettersAreGroupedBySourceLargestFirst) {
  world().Publish("dead", {Letter("a", "one"), Letter("b", "two"), Letter("x", "two"), {"plain"}});
  const Json all = Call(GroupBacklog, {});
  EXPECT_EQ(all["count"], 4);
  EXPECT_EQ(all["is_complete"], true);
  ASSERT_EQ(all["groups"].size(), 3u);
  EXPECT_EQ(all["groups"][0]["source"], "projects/p/subscriptions/two");
  EXPECT_EQ(all["groups"][0]["count"], 2);
  EXPECT_EQ(all["groups"][0]["example"]["data"], "Yg==");
  EXPECT_EQ(all["groups"][1]["source"], "");
  EXPECT_EQ(Call(GroupBacklog, {{"filter", "PLAIN"}})["count"], 1);
}

TEST_F(MessageCalls, GroupsAreLimited) {
  std::vector<TestMessage> forged;
  for (std::size_t i = 0; i <= kMessageGroupsMax; ++i) {
    forged.push_back(Letter("a", "sub" + std::to_string(i)));
  }
  world().Publish("dead", forged);
  const Json all = Call(GroupBacklog, {});
  EXPECT_EQ(all["groups"].size(), kMessageGroupsMax);
  EXPECT_EQ(all["is_complete"], false);
}

TEST_F(MessageCalls, AGroupIsRedrivenInStepsToItsSourceOnly) {
  world().Publish("dead", std::vector<TestMessage>(1200, Letter("a", "one")));
  world().Publish("dead", {Letter("b", "two")});
  world().Publish("dead", std::vector<TestMessage>(2, Letter(std::string(3u << 20, 'c'), "one")));
  world().ledger().DropFromMemory();
  EXPECT_EQ(Redrive({{"source", "projects/p/subscriptions/one"}})["redriven"], 1202);
  EXPECT_EQ(world().Stats("one").backlog, 1202u);
  EXPECT_EQ(world().Stats("two").backlog, 0u);
  EXPECT_FALSE(world().Pull("one", 1).at(0).view().FindAttribute("dead-letter-reason"));
  EXPECT_THAT(DataOf(world().Pull("letters")), ElementsAre("b"));
}

TEST_F(MessageCalls, RefusedLettersStayAndHaveTheirReasons) {
  world().MakeTopic("secret");
  world().MakeSubscription("victim", "secret");
  world().Publish("dead", {Letter("a", "victim"),
                           Letter("b", "secret-gone"),
                           Letter("c", "gone"),
                           {"plain"},
                           Letter("e", "one")});
  const Json result = Redrive({{"all", true}});
  EXPECT_EQ(result["redriven"], 1);
  ASSERT_EQ(result["refused"].size(), 4u);
  const auto text = [&result](std::size_t i) {
    return result["refused"][i]["text"].get<std::string>();
  };
  EXPECT_THAT(text(0), HasSubstr("pubsub.topics.publish"));
  EXPECT_THAT(text(1), HasSubstr("pubsub.topics.publish"));
  EXPECT_THAT(text(2), HasSubstr("does not exist"));
  EXPECT_THAT(text(3), HasSubstr("no attributes"));
  EXPECT_THAT(world().Pull("victim"), IsEmpty());
  EXPECT_EQ(world().Stats("letters").backlog, 4u);
}

TEST_F(MessageCalls, ARedriveDoesNotBypassTheSchemaOfTheTopic) {
  core::SchemaDraft draft;
  draft.type = core::SchemaType::kAvro;
  draft.definition = R"("int")";
  ASSERT_TRUE(world().machine().CreateSchema({"p", "number"}, draft, world().now()).ok());
  world().MakeTopic("typed", {.schema = core::SchemaSettings{.schema = {"p", "number"}}});
  world().MakeSubscription("strict", "typed");
  world().Publish("dead", {Letter("forged", "strict"), Letter("7", "strict")});
  EXPECT_THAT(Redrive({{"all", true}})["refused"].dump(), HasSubstr("does not match the schema"));
  EXPECT_THAT(DataOf(world().Pull("strict")), ElementsAre("7"));
}

TEST_F(MessageCalls, MessagesAreDeletedByIdsNearAndFar) {
  world().Publish("dead", core::testing::Messages(2500));
  const Json ids = {"2400", "0", "2", "3", "2", "18446744073709551615"};
  const Json result = Call(DeleteFromBacklog, {{"ids", ids}});
  EXPECT_EQ(result["deleted"], 3);
  EXPECT_EQ(result["not_found"], Json::array({"0", "18446744073709551615"}));
  EXPECT_EQ(Call(DeleteFromBacklog, {{"ids", {"3"}}})["not_found"], Json::array({"3"}));
  EXPECT_EQ(world().Stats("letters").backlog, 2497u);
  EXPECT_EQ(Call(DeleteFromBacklog, {{"all", true}})["deleted"], 2497);
}

TEST_F(MessageCalls, AnUnclearSelectionIsRefused) {
  world().PublishData("dead", {"a"});
  for (const char* body :
       {"{}", R"({"all": false})", R"({"filter": ""})", R"({"source": ""})", R"({"source": "one"})",
        R"({"ids": []})", R"({"ids": [1]})", R"({"ids": ["x"]})", R"({"ids": ["1"], "all": true})",
        R"({"filter": "a", "all": true})", R"({"ids": ["1"], "filter": "a"})"}) {
    Call(DeleteFromBacklog, Json::parse(body));
    EXPECT_EQ(status_, 400) << body;
  }
  EXPECT_EQ(world().Stats("letters").backlog, 1u);
}

TEST_F(MessageCalls, AnOriginalIdOrACauseIsFoundOnlyInFull) {
  world().Publish("dead", {{"a",
                            "",
                            {{std::string(kDeadLetterMessageIdAttribute), "70042"},
                             {std::string(kDeadLetterCauseAttribute), "HTTP 500"}}}});
  for (const char* text : {"70042", "http 500", "CloudPubSubDeadLetterSourceMessageId=70042"}) {
    EXPECT_THAT(IdsIn(Call(PeekBacklog, {{"filter", text}})), ElementsAre("1")) << text;
  }
  for (const char* text : {"42", "500", "error"}) {
    EXPECT_TRUE(IdsIn(Call(PeekBacklog, {{"filter", text}})).empty()) << text;
  }
}

TEST_F(MessageCalls, LargeMessagesAreSetAsideInSeveralSteps) {
  world().MakeSubscription("sub", "top",
                           {.dead_letters = core::DeadLetterPolicy{{"p", "dead"}, 5}});
  world().Publish("top", core::testing::Messages(3, std::string(kCopiedBytesPerStep / 2, 'x')));
  const auto set_aside = [](Steps& steps) {
    return SetAsideFromBacklog(
        steps, R"({"subscription": "projects/p/subscriptions/sub", "ids": ["1", "2", "3", "4"]})");
  };
  Json done = Json::parse(RunCall(engine_, set_aside).body);
  EXPECT_EQ(done["changed"], 3);
  EXPECT_EQ(done["not_found"], Json::array({"4"}));
  EXPECT_EQ(world().Stats("letters").backlog, 3u);
  EXPECT_EQ(world().Stats("sub").backlog, 0u);
}

}  // namespace
}  // namespace sluice::admin::message_calls_test
