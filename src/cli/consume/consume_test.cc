// SPDX-License-Identifier: Apache-2.0
#include "cli/consume/consume.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace sluice::cli {
namespace {

using consumer::Outcome;

Program Script(const std::string& commands) { return {.words = {"/bin/sh", "-c", commands}}; }

consumer::Message Received(const std::string& data, int attempt,
                           const std::map<std::string, std::string>& attributes = {}) {
  google::pubsub::v1::PubsubMessage raw;
  raw.set_data(data);
  raw.set_message_id("7");
  raw.set_ordering_key("k");
  raw.mutable_publish_time()->set_seconds(1'700'000'000);
  raw.mutable_attributes()->insert(attributes.begin(), attributes.end());
  return {"projects/p/subscriptions/s", std::move(raw), attempt, {}};
}

TEST(Consume, TheOutcomeIsThatOfTheProgram) {
  const auto outcome = [](const char* commands, const std::stop_token& stop = {}) {
    return RunForMessage(Script(commands), absl::Seconds(5), Received("x", 3), stop);
  };
  EXPECT_EQ(outcome("[ $(cat) = x ]").kind, Outcome::Kind::kAck);
  EXPECT_EQ(outcome("exit 65").kind, Outcome::Kind::kDeadLetter);
  EXPECT_EQ(outcome("exit 75").kind, Outcome::Kind::kRetry);
  EXPECT_EQ(outcome("exit 75").delay, absl::Seconds(5));
  EXPECT_EQ(outcome("exit 1").kind, Outcome::Kind::kRetry);
  EXPECT_EQ(outcome("exit 1").delay, absl::ZeroDuration());  // the consumer's backoff applies
  std::stop_source stop;
  stop.request_stop();
  const Outcome ended = outcome("sleep 60", stop.get_token());
  EXPECT_EQ(ended.kind, Outcome::Kind::kRetry);
  EXPECT_THAT(ended.reason, testing::HasSubstr("--grace"));
}

TEST(Consume, VariablesHoldTheMetadataOfTheMessage) {
  const std::vector<std::string> variables = VariablesOf(
      Received("x", 2, {{"kind", "new\nline"}, {"content-type", "\"a\""}, {"zero", {'a', '\0'}}}));
  const std::vector<std::string> expected = {
      R"(SLUICE_ATTRIBUTES={"content-type":"\"a\"","kind":"new\nline","zero":"a\u0000"})",
      "SLUICE_ATTRIBUTE_kind=new\nline",
      "SLUICE_ATTEMPT=2",
      "SLUICE_MESSAGE_ID=7",
      "SLUICE_ORDERING_KEY=k",
      "SLUICE_PUBLISH_TIME=2023-11-14T22:13:20+00:00",
      "SLUICE_SUBSCRIPTION=projects/p/subscriptions/s"};
  EXPECT_THAT(variables, testing::UnorderedElementsAreArray(expected));
}

// Linux limits the length of a variable.
TEST(Consume, ProgramsStartWithTheLargestAttributes) {
  for (const char byte : {'v', '\n'}) {
    std::map<std::string, std::string> attributes;
    for (int i = 100; i < 200; ++i) {
      attributes[std::string(253, 'n') + std::to_string(i)] = std::string(1024, byte);
    }
    const Outcome outcome = RunForMessage(Script("[ -n \"$SLUICE_MESSAGE_ID\" ]"), {},
                                          Received("x", 0, attributes), {});
    EXPECT_EQ(outcome.kind, Outcome::Kind::kAck) << outcome.reason;
  }
}

}  // namespace
}  // namespace sluice::cli
