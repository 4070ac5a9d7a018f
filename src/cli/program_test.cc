// SPDX-License-Identifier: Apache-2.0
#include "cli/program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <map>
#include <string>
#include <vector>

#include "cli/consume.h"

namespace sluice::cli {
namespace {

using Answer = ProgramEnd::Answer;
using consumer::Outcome;

Program Shell(const std::string& commands) { return {.words = {"/bin/sh", "-c", commands, "sh"}}; }

/// Runs commands that succeed if what they find is right.
void ExpectDone(const std::string& commands, ProgramRun run) {
  const ProgramEnd end = RunProgram(Shell(commands), std::move(run));
  EXPECT_EQ(end.answer, Answer::kDone) << commands << ": " << end.reason;
}

TEST(Program, TheExitCodeIsTheAnswer) {
  const auto end = [](const char* commands) { return RunProgram(Shell(commands), {}); };
  EXPECT_EQ(end("exit 0").answer, Answer::kDone);
  EXPECT_EQ(end("exit 75").answer, Answer::kLater);
  EXPECT_EQ(end("exit 65").answer, Answer::kDeadLetter);
  EXPECT_EQ(end("exit 3").answer, Answer::kFailed);
  EXPECT_EQ(end("exit 3").reason, "exit code 3");
  EXPECT_EQ(end("kill -9 $$").answer, Answer::kFailed);
  EXPECT_EQ(end("kill -9 $$").reason, "signal 9");
  EXPECT_EQ(RunProgram({.words = {"/no/such/program"}}, {}).reason, "exit code 127");
}

TEST(Program, GetsArgumentsAndVariables) {
  ExpectDone(R"([ "$1" = "a b" ] && [ "$OWN" = "x y" ] && [ -n "$PATH" ])",
             {.arguments = {"a b"}, .variables = {"OWN=x y"}});
}

TEST(Program, ReadsItsInputOrNot) {
  const std::string input(10 << 20, 'x');  // a pipe has room for 64 KiB
  ExpectDone("[ $(wc -c) = 10485760 ]", {.input = input});
  ExpectDone("true", {.input = input});
  ExpectDone("[ $(head -c 3) = xxx ]", {.input = input});
  ExpectDone("exec <&-; exit 0", {.input = input});
  ExpectDone("[ $(wc -c) = 0 ]", {});
  ExpectDone("[ $(cat; cat) = ab ]", {.input = "ab"});
}

TEST(Program, IsAskedToEndAndThenKilled) {
  std::stop_source stop;
  stop.request_stop();
  EXPECT_EQ(RunProgram(Shell("sleep 60"), {.stop = stop.get_token()}).reason, "signal 15");
  EXPECT_EQ(RunProgram(Shell("sleep 60"), {.lost = stop.get_token()}).reason, "signal 15");
  // Programs inherit that a signal is ignored.
  const auto before = ::signal(SIGTERM, SIG_IGN);
  const Program stubborn{.words = {"sleep", "60"}, .grace = absl::Milliseconds(50)};
  EXPECT_EQ(RunProgram(stubborn, {.stop = stop.get_token()}).reason, "signal 9");
  ::signal(SIGTERM, before);
}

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
    return RunForMessage(Shell(commands), absl::Seconds(5), Received("x", 3), stop);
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

TEST(Consume, VariablesHaveWhatTheMessageHasBesidesItsData) {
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

// Linux starts no program with a longer variable.
TEST(Consume, ProgramsStartWithTheLargestAttributes) {
  for (const char byte : {'v', '\n'}) {
    std::map<std::string, std::string> attributes;
    for (int i = 100; i < 200; ++i) {
      attributes[std::string(253, 'n') + std::to_string(i)] = std::string(1024, byte);
    }
    const Outcome outcome =
        RunForMessage(Shell("[ -n \"$SLUICE_MESSAGE_ID\" ]"), {}, Received("x", 0, attributes), {});
    EXPECT_EQ(outcome.kind, Outcome::Kind::kAck) << outcome.reason;
  }
}

}  // namespace
}  // namespace sluice::cli
