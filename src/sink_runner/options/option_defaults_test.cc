// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/options/option_defaults.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "sink_runner/options/option_parser.h"

namespace sluice::sink_runner::defaults_test {
namespace {

constexpr const char* kFullQueue = "projects/p/locations/l/queues/q";

StatusOr<RunnerOptions> Parse(GivenOptions given, const OptionEnvironment& environment = {}) {
  given.emplace_back("http.url", "http://shop/");
  SLUICE_ASSIGN_OR_RETURN(const GivenOptions complete, WithDefaults(std::move(given), environment));
  return ParseOptions(complete);
}

/// The address of the queue, or the error.
std::string ServerOf(GivenOptions given, const OptionEnvironment& environment = {}) {
  given.emplace_back("from", "f");
  const StatusOr<RunnerOptions> options = Parse(std::move(given), environment);
  return options.ok() ? options->tasks_at.endpoint : std::string(Message(options.status()));
}

TEST(OptionDefaults, ShortNamesAreExpanded) {
  GivenOptions given = {{"from", "pubsub:feed"},
                        {"queue", "q"},
                        {"on-failure", "dead-letter-topic"},
                        {"dead-letter-topic", "dead"}};
  EXPECT_EQ(Parse(given)->queue, "projects/local/locations/local/queues/q");
  EXPECT_EQ(Parse(given, {.project = "p", .location = "l"})->queue, kFullQueue);
  given.emplace_back("project", "p");
  const StatusOr<RunnerOptions> options = Parse(given, {.project = "other"});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->subscription, "projects/p/subscriptions/feed");
  EXPECT_EQ(options->dead_letter_topic->ToString(), "projects/p/topics/dead");
  EXPECT_THAT(options->from, testing::ElementsAre("pubsub:projects/p/subscriptions/feed"));
}

TEST(OptionDefaults, TheServerIsTheFlagOrTheVariableOrTheLocalOne) {
  EXPECT_EQ(ServerOf({{"queue", "q"}}), "127.0.0.1:8085");
  EXPECT_EQ(ServerOf({{"queue", "q"}}, {.server = "h:1"}), "h:1");
  EXPECT_EQ(ServerOf({{"queue", "projects/p/locations/local/queues/q"}}, {.server = "h:1"}), "h:1");
  EXPECT_EQ(ServerOf({{"queue", "q"}, {"server", "h:2"}}, {.server = "h:1"}), "h:2");
  EXPECT_EQ(ServerOf({{"queue", "q"}, {"endpoint", "h:2"}}, {.server = "h:1"}), "h:2");
  EXPECT_EQ(ServerOf({{"queue", "q"}, {"server", "http://h:2"}, {"endpoint", "h:2"}}), "h:2");
  EXPECT_THAT(ServerOf({{"queue", "q"}, {"server", "h:1"}, {"endpoint", "h:2"}}),
              testing::HasSubstr("differ"));
  EXPECT_THAT(ServerOf({{"queue", "q"}}, {.server = "h"}), testing::HasSubstr("SLUICE_SERVER"));
}

TEST(OptionDefaults, GoogleStaysTheDefaultOfAFullName) {
  EXPECT_EQ(ServerOf({{"queue", kFullQueue}}), "");
  EXPECT_EQ(ServerOf({{"queue", kFullQueue}}, {.server = "h:1"}), "");
  EXPECT_EQ(ServerOf({{"queue", "q"}, {"service-account-key-file", "k"}}, {.server = "h:1"}), "");
}

TEST(InputOptions, ActOrAreRefused) {
  const auto parse = [](const std::string& from, GivenOptions given) {
    given.insert(given.end(), {{"from", from}, {"queue", "q"}});
    return Parse(std::move(given));
  };
  EXPECT_EQ(parse("f", {{"csv.delimiter", "tab"}})->input.delimiter, '\t');
  EXPECT_EQ(parse("f", {{"csv.header-line", "2"}})->input.format, InputFormat::kCsv);
  EXPECT_TRUE(
      parse("kafka:t", {{"kafka.brokers", "h:1"}, {"until-empty", ""}})->kafka.stops_at_end);
  EXPECT_FALSE(parse("f", {{"csv.delimiter", "\""}}).ok());
  EXPECT_FALSE(parse("f", {{"csv.delimiter", ";"}, {"format", "json"}}).ok());
  EXPECT_FALSE(parse("f", {{"until-empty", ""}}).ok());
  EXPECT_FALSE(parse("pubsub:feed", {{"format", "csv"}}).ok());
}

}  // namespace
}  // namespace sluice::sink_runner::defaults_test
