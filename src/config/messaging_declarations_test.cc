// SPDX-License-Identifier: Apache-2.0
#include "config/messaging_declarations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "config/config.h"
#include "config/testing/applied_file.h"

namespace sluice::config {
namespace {

using fixture::ChangesOf;
using fixture::RefusalsOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr std::string_view kDeclared = R"(
schemas:
  - name: projects/p/schemas/order
    type: AVRO
    definition: '{"type":"record","name":"Order","fields":[{"name":"id","type":"string"}]}'
topics:
  - name: projects/p/topics/orders
    labels: {team: shop, stage: dev, cost: "12", owner: zoe, tier: gold}
    messageRetentionDuration: 1d
    schemaSettings: {schema: projects/p/schemas/order, encoding: JSON}
  - name: projects/p/topics/dead
subscriptions:
  - name: projects/p/subscriptions/billing
    topic: projects/p/topics/orders
    labels: {team: shop, stage: dev, cost: "12", owner: zoe, tier: gold}
    ack_deadline_seconds: 30
    retainAckedMessages: false
    enableMessageOrdering: false
    filter: ""
    pushConfig: {}
    expirationPolicy: {}
    retryPolicy: {minimumBackoff: 0s, maximumBackoff: 1.5s}
    deadLetterPolicy: {deadLetterTopic: projects/p/topics/dead, maxDeliveryAttempts: 7}
)";

TEST(MessagingDeclarations, AnUnchangedFileChangesNothing) {
  fixture::AppliedFile file;
  EXPECT_EQ(ChangesOf(file.Apply(ParseConfig(kDeclared, "f").value())).size(), 4u);
  const DeclaredRecord first = file.record;
  // Equal labels may be serialized in a different order each time.
  for (int reload = 0; reload < 50; ++reload) {
    file.record = {};
    const Plan plan = file.Apply(ParseConfig(kDeclared, "f").value());
    EXPECT_EQ(fixture::NamesOf(plan, PlanStep::Action::kNone).size(), 4u);
    EXPECT_EQ(file.record, first);
  }
}

// The API cannot distinguish zero from an unset field.
TEST(MessagingDeclarations, ZeroMeansTheDefaultAsInTheApi) {
  fixture::AppliedFile file;
  for (const std::string_view nothing : {" 0", ""}) {
    const std::string text = fmt::format(
        "topics:\n- name: projects/p/topics/top\n- name: projects/p/topics/dead\nsubscriptions:\n"
        "- name: projects/p/subscriptions/sub\n  topic: projects/p/topics/top\n"
        "  ackDeadlineSeconds:{0}\n  retainAckedMessages: no\n  filter:\n  labels: {{a: }}\n"
        "  deadLetterPolicy:\n    deadLetterTopic: projects/p/topics/dead\n"
        "    maxDeliveryAttempts:{0}\n",
        nothing);
    const StatusOr<Config> config = ParseConfig(text, "f");
    ASSERT_TRUE(config.ok()) << config.status();
    const core::SubscriptionConfig& sub = config->messaging.subscriptions.at(0).config;
    EXPECT_EQ(sub.ack_deadline_seconds, 10);
    EXPECT_EQ(sub.dead_letters->delivery_attempts_max, 5);
    EXPECT_THAT(RefusalsOf(file.Apply(*config)), IsEmpty());
    EXPECT_THAT(ChangesOf(file.Apply(*config)), IsEmpty());
  }
}

TEST(MessagingDeclarations, AChangedLabelIsAChange) {
  fixture::AppliedFile file;
  file.Apply(ParseConfig(kDeclared, "f").value());
  std::string changed(kDeclared);
  changed.replace(changed.find("gold"), 4, "iron");
  EXPECT_THAT(ChangesOf(file.Apply(ParseConfig(changed, "f").value())),
              ::testing::ElementsAre("labels.tier \"gold\" -> \"iron\""));
}

TEST(MessagingDeclarations, EachPhaseIsCompleteBeforeTheNextWhateverItsSize) {
  std::string topics = "topics:\n";
  std::string subscriptions = "subscriptions:\n";
  constexpr std::size_t kCount = 501;  // more than one batch
  for (std::size_t i = 1; i <= kCount; ++i) {
    topics += fmt::format("- name: projects/p/topics/top{}\n", i);
    subscriptions += fmt::format(
        "- {{name: projects/p/subscriptions/sub{0}, topic: projects/p/topics/top{0}", i);
    if (i < kCount) {
      subscriptions +=
          fmt::format(", deadLetterPolicy: {{deadLetterTopic: projects/p/topics/top{}}}", kCount);
    }
    subscriptions += "}\n";
  }
  fixture::AppliedFile file;
  const Plan plan = file.Apply(ParseConfig(topics + subscriptions, "f").value());
  const std::vector<std::string> created = fixture::NamesOf(plan, PlanStep::Action::kCreate);
  ASSERT_EQ(created.size(), 2 * kCount);
  // The subscription that keeps the dead letters is the first one.
  EXPECT_EQ(created[kCount], fmt::format("projects/p/subscriptions/sub{}", kCount));
}

std::string MistakesOf(std::string_view subscription) {
  const auto config =
      ParseConfig(fmt::format("subscriptions:\n- name: projects/p/subscriptions/sub\n"
                              "  topic: projects/p/topics/top\n  {}\n",
                              subscription),
                  "f");
  EXPECT_FALSE(config.ok()) << subscription;
  return std::string(Message(config.status()));
}

TEST(MessagingDeclarations, ErrorsHaveAPositionAndAWayToFixThem) {
  EXPECT_THAT(MistakesOf("ackDeadlineSeconds: 10\n  ack_deadline_seconds: 20"),
              HasSubstr("f:5:3: subscriptions[0].ack_deadline_seconds: given twice"));
  EXPECT_THAT(
      MistakesOf("retainAckedMessages: on"),
      HasSubstr("f:4:24: subscriptions[0].retainAckedMessages: \"on\" is not true or false"));
  EXPECT_THAT(MistakesOf("messageRetentionDuration: 600"), HasSubstr("not a duration"));
  EXPECT_THAT(MistakesOf("pushEndpoint: http://web:8080/push"),
              HasSubstr("did you mean pushConfig.pushEndpoint?"));
  EXPECT_THAT(MistakesOf("labels: [a]"), HasSubstr("labels: must be a map"));
}

}  // namespace
}  // namespace sluice::config
