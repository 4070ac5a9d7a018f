// SPDX-License-Identifier: Apache-2.0
#include "config/short_declarations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "config/config.h"

namespace sluice::config {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

template <typename Declaration>
std::vector<std::string> NamesOf(const std::vector<Declaration>& declared) {
  std::vector<std::string> names;
  for (const Declaration& each : declared) names.push_back(each.name.ToString());
  return names;
}

/// The options as flags or the environment set them.
StatusOr<Config> Declare(std::string_view topics, std::string_view queues, Config config = {}) {
  ServerOptions options;
  options.project = "shop";
  SLUICE_ASSIGN_OR_RETURN(options.topics, ParseShortTopics(topics));
  SLUICE_ASSIGN_OR_RETURN(options.queues, ParseShortQueues(queues));
  SLUICE_RETURN_IF_ERROR(AddShortDeclarations(options, &config.queues, &config.messaging));
  return config;
}

StatusOr<Config> DeclareByVariables(const std::map<std::string, std::string>& variables) {
  Config config;
  SLUICE_RETURN_IF_ERROR(AddEmulatorDeclarations(
      [&](const char* name) -> const char* {
        const auto found = variables.find(name);
        return found == variables.end() ? nullptr : found->second.c_str();
      },
      &config.messaging));
  return config;
}

TEST(ShortDeclarations, TopicsHaveTheirSubscriptions) {
  const auto config = Declare("orders:worker:audit,\n  notices, orders:late", "");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_THAT(NamesOf(config->messaging.topics),
              ElementsAre("projects/shop/topics/orders", "projects/shop/topics/notices"));
  EXPECT_THAT(NamesOf(config->messaging.subscriptions),
              ElementsAre("projects/shop/subscriptions/worker", "projects/shop/subscriptions/audit",
                          "projects/shop/subscriptions/late"));
  EXPECT_EQ(config->messaging.subscriptions.back().topic.ToString(), "projects/shop/topics/orders");
}

TEST(ShortDeclarations, SubscriptionsMayHaveADeadlineAndAPushEndpoint) {
  const auto config = Declare("orders:slow~300:pushed~60+app|8080/hook:plain+app/hook", "");
  ASSERT_TRUE(config.ok()) << config.status();
  const auto& subscriptions = config->messaging.subscriptions;
  ASSERT_EQ(subscriptions.size(), 3u);
  EXPECT_EQ(subscriptions[0].config.ack_deadline_seconds, 300);
  EXPECT_FALSE(subscriptions[0].config.push.has_value());
  EXPECT_EQ(subscriptions[1].config.ack_deadline_seconds, 60);
  EXPECT_EQ(subscriptions[1].config.push->endpoint, "http://app:8080/hook");
  EXPECT_EQ(subscriptions[2].config.push->endpoint, "http://app/hook");
}

TEST(ShortDeclarations, APushEndpointMayHaveAScheme) {
  const std::map<std::string, std::string> urls = {
      {"http|//app|8080/push", "http://app:8080/push"},
      {"https|//app/push", "https://app/push"},
      {"app|8080/push?next=https|//other", "http://app:8080/push?next=https|//other"}};
  for (const auto& [endpoint, url] : urls) {
    const auto config = DeclareByVariables({{"PUBSUB_PROJECT1", "shop,orders:sub+" + endpoint}});
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_EQ(config->messaging.subscriptions.at(0).config.push->endpoint, url);
  }
}

TEST(ShortDeclarations, QueuesMayHaveARateAndAFullName) {
  const auto config =
      Declare("", "mail, slow:30/m, fast:100, off:0/s, projects/a.b:c/locations/l/queues/q:5/s");
  ASSERT_TRUE(config.ok()) << config.status();
  const auto& queues = config->queues;
  EXPECT_THAT(NamesOf(queues), ElementsAre("projects/shop/locations/local/queues/mail",
                                           "projects/shop/locations/local/queues/slow",
                                           "projects/shop/locations/local/queues/fast",
                                           "projects/shop/locations/local/queues/off",
                                           "projects/a.b:c/locations/l/queues/q"));
  EXPECT_FALSE(queues[0].settings.max_dispatches_per_second.has_value());
  EXPECT_EQ(queues[1].settings.max_dispatches_per_second, 0.5);
  EXPECT_EQ(queues[2].settings.max_dispatches_per_second, 100);
  EXPECT_EQ(queues[3].state, core::QueueState::kPaused);
  EXPECT_EQ(queues[4].settings.max_dispatches_per_second, 5);
}

TEST(ShortDeclarations, RatesAreCheckedAgainstTheLimits) {
  const auto config = Declare("", "mail:501/s");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(Message(CheckQueues(*config, core::TaskLimits())),
            "--queues or SLUICE_QUEUES: rate_limits.max_dispatches_per_second of "
            "projects/shop/locations/local/queues/mail: 501 is above "
            "limits.dispatches_per_second_max 500");
}

TEST(ShortDeclarations, WrongTextIsRefusedWithTheReason) {
  const auto topics = [](std::string_view text) {
    return std::string(Message(ParseShortTopics(text).status()));
  };
  EXPECT_THAT(topics("orders,ab"), HasSubstr("\"ab\": resource name"));
  EXPECT_THAT(topics("orders,,bills"), HasSubstr("an entry is empty"));
  EXPECT_THAT(topics("orders:"), HasSubstr("the name of a subscription is missing"));
  EXPECT_THAT(topics("orders::sub"), HasSubstr("the subscription id has 0 characters"));
  EXPECT_THAT(topics("orders:sub~0"), HasSubstr("0 is outside 1 to 600"));
  for (const char* endpoint : {"", "app#8080/push", "http://app/push", "ftp|//app", "http|/app",
                               "app|80|80", "app|port", "/push", "//app/push"}) {
    EXPECT_THAT(topics(std::string("orders:sub+") + endpoint), HasSubstr("instead of a colon"))
        << endpoint;
  }
  EXPECT_THAT(topics("orders:sub,bills:sub"), HasSubstr("subscriptions/sub is already declared"));
  EXPECT_THAT(topics("or\xff"
                     "ders"),
              HasSubstr("topic id may hold"));
  const auto queues = [](std::string_view text) {
    return std::string(Message(ParseShortQueues(text).status()));
  };
  EXPECT_THAT(queues("mail:fast"), HasSubstr("\"mail:fast\": \"fast\""));
  EXPECT_THAT(queues("mail:5/week"), HasSubstr("is not a rate"));
  EXPECT_THAT(queues("mail,mail:5/s"), HasSubstr("queues/mail is already declared"));
  EXPECT_THAT(queues("a b"), HasSubstr("the queue id may hold"));
}

TEST(ShortDeclarations, TheFileKeepsItsTopicsAndOwnsItsOtherResources) {
  const auto file = ParseConfig(R"(
topics: [{name: projects/shop/topics/orders, messageRetentionDuration: 3600s}]
subscriptions: [{name: projects/shop/subscriptions/audit, topic: projects/shop/topics/orders}]
queues: [{name: projects/shop/locations/local/queues/mail}]
)",
                                "c.yaml");
  ASSERT_TRUE(file.ok()) << file.status();
  const auto config = Declare("orders:worker", "", *file);
  ASSERT_TRUE(config.ok()) << config.status();
  ASSERT_EQ(config->messaging.topics.size(), 1u);
  EXPECT_EQ(config->messaging.topics[0].config.retention, absl::Hours(1));
  EXPECT_EQ(config->messaging.subscriptions.size(), 2u);
  EXPECT_EQ(Message(Declare("orders:audit", "", *file).status()),
            "--topics or SLUICE_TOPICS: \"orders:audit\": projects/shop/subscriptions/audit is "
            "already declared");
  EXPECT_THAT(std::string(Message(Declare("", "mail:5/s", *file).status())),
              HasSubstr("--queues or SLUICE_QUEUES: \"mail:5/s\": "));
}

TEST(ShortDeclarations, VariablesOfEmulatorImagesDeclareProjects) {
  const auto config = DeclareByVariables(
      {{"PUBSUB_PROJECT1", "company-dev,invoices:calculator,chats:slack-out:irc-out,notifications"},
       {"PUBSUB_PROJECT3", "company-staging,invoices:calculator"}});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_THAT(
      NamesOf(config->messaging.topics),
      ElementsAre("projects/company-dev/topics/invoices", "projects/company-dev/topics/chats",
                  "projects/company-dev/topics/notifications",
                  "projects/company-staging/topics/invoices"));
  EXPECT_THAT(NamesOf(config->messaging.subscriptions),
              ElementsAre("projects/company-dev/subscriptions/calculator",
                          "projects/company-dev/subscriptions/slack-out",
                          "projects/company-dev/subscriptions/irc-out",
                          "projects/company-staging/subscriptions/calculator"));
}

TEST(ShortDeclarations, AWrongVariableIsRefusedWithItsName) {
  EXPECT_EQ(Message(DeclareByVariables({{"PUBSUB_PROJECT2", "company-dev"}}).status()),
            "environment variable PUBSUB_PROJECT2: \"company-dev\" has no topic; write "
            "PROJECT,TOPIC:SUBSCRIPTION");
  EXPECT_THAT(std::string(Message(DeclareByVariables({{"PUBSUB_PROJECT1", ",orders"}}).status())),
              HasSubstr("environment variable PUBSUB_PROJECT1: \"orders\": resource name"));
}

}  // namespace
}  // namespace sluice::config
