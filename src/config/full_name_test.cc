// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "config/config.h"

namespace sluice::config::full_name_test {
namespace {

using ::testing::HasSubstr;

std::string ErrorsOf(std::string_view text) {
  return std::string(Message(ParseConfig(text, "f").status()));
}

TEST(FullName, NamesAndReferencesAreCompletedWhereverTheProjectIsSet) {
  const StatusOr<Config> config = ParseConfig(R"(
queues: [{name: mail}, {name: projects/other/locations/us/queues/mail}]
schemas: [{name: order, type: AVRO, definition: '"string"'}]
topics: [{name: orders, schemaSettings: {schema: order, encoding: JSON}}]
subscriptions:
  - {name: billing, topic: orders, deadLetterPolicy: {deadLetterTopic: dead}}
  - {name: audit, topic: projects/other/topics/orders}
project: shop
location: eu
)",
                                              "f");
  ASSERT_TRUE(config.ok()) << config.status();
  ASSERT_EQ(config->queues.size(), 2u);
  EXPECT_EQ(config->queues[0].name.ToString(), "projects/shop/locations/eu/queues/mail");
  EXPECT_EQ(config->queues[1].name.ToString(), "projects/other/locations/us/queues/mail");
  const MessagingDeclarations& messaging = config->messaging;
  EXPECT_EQ(messaging.schemas.at(0).name.ToString(), "projects/shop/schemas/order");
  EXPECT_EQ(messaging.topics.at(0).name.ToString(), "projects/shop/topics/orders");
  EXPECT_EQ(messaging.topics[0].config.schema->schema, messaging.schemas[0].name);
  const SubscriptionDeclaration& billing = messaging.subscriptions.at(0);
  EXPECT_EQ(billing.name.ToString(), "projects/shop/subscriptions/billing");
  EXPECT_EQ(billing.topic, messaging.topics[0].name);
  EXPECT_EQ(billing.config.dead_letters->topic.ToString(), "projects/shop/topics/dead");
  EXPECT_EQ(messaging.subscriptions.at(1).topic.ToString(), "projects/other/topics/orders");
}

TEST(FullName, TwoSpellingsOfANameAreADuplicate) {
  EXPECT_EQ(ErrorsOf("queues:\n- name: q\n- name: projects/local/locations/local/queues/q\n"),
            "f:3:3: queues[1].name: projects/local/locations/local/queues/q is already declared at "
            "f:2:3");
  EXPECT_EQ(ErrorsOf("topics:\n- name: projects/p/topics/top\n- name: top\nproject: p\n"),
            "f:3:3: topics[1].name: projects/p/topics/top is already declared at f:2:3");
}

TEST(FullName, AMistypedFullNameIsShownAsItWasWritten) {
  EXPECT_THAT(ErrorsOf("topics: [{name: project/p/topics/top}]"),
              HasSubstr("\"project/p/topics/top\" does not have the form"));
}

TEST(FullName, ErrorsInOptionsAndResourcesAreInTheOrderOfTheFile) {
  EXPECT_THAT(ErrorsOf("queues: [{name: a_b}]\nlocation: a/b\n"),
              ::testing::MatchesRegex("f:1:17: queues.0..name: [^\n]*\nf:2:11: location: [^\n]*"));
}

}  // namespace
}  // namespace sluice::config::full_name_test
