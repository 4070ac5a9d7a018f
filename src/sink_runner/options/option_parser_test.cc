// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/options/option_parser.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "sink_runner/options/option_table.h"
#include "sink_runner/options/option_values.h"

namespace sluice::sink_runner {
namespace {

using testing::AllOf;
using testing::HasSubstr;

GivenOptions Least() {
  return {{"from", "orders.ndjson"},
          {"queue", "projects/p/locations/l/queues/q"},
          {"http.url", "http://shop/"}};
}

std::string Refusal(const GivenOptions& more) {
  GivenOptions given = Least();
  given.insert(given.end(), more.begin(), more.end());
  return std::string(Message(ParseOptions(given).status()));
}

TEST(Options, ParsesTheOptionsThatScriptsUse) {
  GivenOptions given = Least();
  given.insert(given.end(), {{"endpoint", "127.0.0.1:8085"},
                             {"checkpoint-dir", "d"},
                             {"checkpoint-interval", "1s"},
                             {"sink.delivery-guarantee", "exactly-once"}});
  const auto options = ParseOptions(given);
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_TRUE(options->sink_options.is_exactly_once());
  EXPECT_EQ(options->checkpoint_interval, absl::Seconds(1));
  EXPECT_EQ(options->mapping.method, "POST");
  EXPECT_EQ(options->mapping.body_format, "record");
}

TEST(Options, TheSchemeOfAnEndpointSelectsTls) {
  EXPECT_EQ(Refusal({{"endpoint", "https://h"}, {"tls-root-file", "r"}}), "");
  EXPECT_THAT(Refusal({{"endpoint", "http://h:1"}, {"tls", "true"}}), HasSubstr("but tls is set"));
  EXPECT_THAT(Refusal({{"endpoint", "https://h:1"}, {"tls", "false"}}), HasSubstr("tls is false"));
  EXPECT_THAT(Refusal({{"endpoint", "http://cloudtasks.googleapis.com:443"}}),
              HasSubstr("Google requires TLS"));
  EXPECT_THAT(Refusal({{"emulator-endpoint", "grpc://h:1"}}), HasSubstr("http://host:port"));
}

TEST(Options, GoogleTakesNoTokenForAnHttpUrl) {
  const GivenOptions::value_type token("http.oidc.service-account-email", "a@b");
  EXPECT_THAT(Refusal({token}), HasSubstr("http.url must begin with https://"));
  EXPECT_EQ(Refusal({token, {"endpoint", "h:1"}}), "");
}

TEST(Options, TheStartupGuardIsRefusedWhereItHasNoEffect) {
  EXPECT_THAT(Refusal({{"sink.startup-guard", "false"}}), HasSubstr("another on-failure"));
  EXPECT_EQ(Refusal({{"sink.startup-guard", "false"}, {"on-failure", "drop"}}), "");
}

StatusOr<GivenOptions> ReadWithoutWarning(const std::string& bytes) {
  return ReadOptionsFile(bytes, [](const std::string& warning) { ADD_FAILURE() << warning; });
}

TEST(Options, AFileHasTheSameKeysFlatOrNested) {
  const auto given = ReadWithoutWarning(
      "from: [a, b]\nhttp.url: http://x/\nhttp:\n  headers:\n    X-A: 1\nsink:\n  staged:\n    "
      "max-tasks: 10\n");
  ASSERT_TRUE(given.ok()) << given.status();
  EXPECT_THAT(*given,
              testing::UnorderedElementsAre(testing::Pair("from", "a"), testing::Pair("from", "b"),
                                            testing::Pair("http.url", "http://x/"),
                                            testing::Pair("http.headers.X-A", "1"),
                                            testing::Pair("sink.staged.max-tasks", "10")));
  EXPECT_THAT(std::string(Message(ReadWithoutWarning("a: [\n").status())), HasSubstr("line"));
}

TEST(Options, AFileMayUseAnyCaseStyle) {
  const std::string text =
      "from: a\ncheckpoint_dir: d\nsink: {staged: {maxTasks: 10}}\n"
      "appEngine: {headers: {X_A-b: 1}}\nno_such: 2\n";
  const auto expected = testing::UnorderedElementsAre(
      testing::Pair("from", "a"), testing::Pair("checkpoint-dir", "d"),
      testing::Pair("sink.staged.max-tasks", "10"), testing::Pair("app-engine.headers.X_A-b", "1"),
      testing::Pair("no_such", "2"));
  EXPECT_THAT(*ReadWithoutWarning(text), expected);
  EXPECT_EQ(Message(ReadWithoutWarning("from: a\nqueue: K\xf6ln\n").status()), "line 2: not UTF-8");
}

TEST(Options, ASwitchWithoutAValueInAFileIsOn) {
  GivenOptions given = Least();
  const GivenOptions in_file = *ReadWithoutWarning("endpoint: h:1\ntls:\n");
  given.insert(given.end(), in_file.begin(), in_file.end());
  EXPECT_TRUE(ParseOptions(given).value().tasks_at.is_tls);
}

TEST(Options, AListOfSeveralValuesIsRefusedWhereOnlyOneWouldCount) {
  for (const char* text : {"task-id: [a, b]", "taskId:\n- a\n- b", "task-id: [[a], [b]]"}) {
    EXPECT_THAT(std::string(Message(ReadWithoutWarning(text).status())),
                HasSubstr("line 1: option task-id takes one value"));
  }
  EXPECT_EQ(ReadWithoutWarning("task-id: [a]\nhttp.headers: ['A:1', 'B:2']\n"
                               "app-engine: {headers: [C: 3, D: 4]}\n")
                .value(),
            (GivenOptions{{"task-id", "a"},
                          {"http.headers", "A:1"},
                          {"http.headers", "B:2"},
                          {"app-engine.headers.C", "3"},
                          {"app-engine.headers.D", "4"}}));
}

TEST(Options, AListOfBrokersUsesThemAll) {
  EXPECT_EQ(ReadWithoutWarning("kafka:\n  brokers:\n  - a:1\n  - b:2,c:3\n  - d:4\n").value(),
            (GivenOptions{{"kafka.brokers", "a:1,b:2,c:3,d:4"}}));
}

TEST(Options, ARepeatedKeyIsKeptWithAWarningIfItReplacesAValue) {
  std::string warnings;
  const auto given = ReadOptionsFile("queue: a\nfrom: f\nfrom: g\nqueue: b\nqueue: b\n",
                                     [&](const std::string& warning) { warnings += warning; });
  EXPECT_EQ(
      given.value(),
      (GivenOptions{{"queue", "a"}, {"from", "f"}, {"from", "g"}, {"queue", "b"}, {"queue", "b"}}));
  EXPECT_EQ(warnings, "line 4: queue: replaces the value in line 1; remove one of them");
}

TEST(Options, AnUnknownKeyGetsASuggestion) {
  EXPECT_THAT(Refusal({{"checkpoint_dir", "d"}}), HasSubstr("did you mean checkpoint-dir?"));
}

TEST(Options, RecursiveAliasesAreRefused) {
  const auto refusal = [](const std::string& text) {
    return std::string(Message(ReadWithoutWarning(text).status()));
  };
  EXPECT_THAT(refusal("http: &a {headers: *a}\n"), HasSubstr("too deeply or has too many values"));
  std::string wide = "l0: &l0 []\n";  // ten times the one before, and no value in any
  for (int i = 1; i < 12; ++i) {
    wide += fmt::format("l{}: &l{} [", i, i);
    for (int j = 0; j < 10; ++j) wide += fmt::format("*l{},", i - 1);
    wide += "]\n";
  }
  EXPECT_THAT(refusal(wide), HasSubstr("too deeply or has too many values"));
}

TEST(Options, ParsesDurationsAndSizes) {
  EXPECT_EQ(*ParseDuration("1s"), absl::Seconds(1));
  EXPECT_EQ(*ParseDuration("5 min"), absl::Minutes(5));
  EXPECT_EQ(*ParseDuration("2d"), absl::Hours(48));
  EXPECT_EQ(*ParseDuration("250ms"), absl::Milliseconds(250));
  EXPECT_EQ(*ParseDuration("10 sec"), absl::Seconds(10));
  EXPECT_EQ(*ParseDuration("2 d"), absl::Hours(48));
  EXPECT_EQ(*ParseDuration("1m30s"), absl::Seconds(90));
  EXPECT_EQ(*ParseDuration("1.5s"), absl::Milliseconds(1500));
  for (const char* bad : {"", "5", "-1s", "1 parsec", "s", "1 5s", "inf", "300000d"})
    EXPECT_FALSE(ParseDuration(bad).ok()) << bad;
  EXPECT_EQ(*ParseMemorySize("64mb"), 64 << 20);
  EXPECT_EQ(*ParseMemorySize("4096"), 4096);
  for (const char* bad : {"", "mb", "-1", "9999999999999gb"}) {
    EXPECT_FALSE(ParseMemorySize(bad).ok()) << bad;
  }
}

HeaderList HeadersOf(const std::string& packed) {
  GivenOptions given = Least();
  given.emplace_back("http.headers", packed);
  const auto options = ParseOptions(given);
  EXPECT_TRUE(options.ok()) << options.status();
  return options.ok() ? options->mapping.headers : HeaderList();
}

TEST(Options, HeadersMayBeInOneOption) {
  EXPECT_EQ(HeadersOf("X-A:1"), (HeaderList{{"X-A", "1"}}));
  EXPECT_EQ(HeadersOf(" X-A : 1 ,X-B: http://h/${id} "),
            (HeaderList{{"X-A", "1"}, {"X-B", "http://h/${id}"}}));
  EXPECT_EQ(HeadersOf("X-A: 'a, ''b'' c', X-B: \" c \", X-C:"),
            (HeaderList{{"X-A", "a, 'b' c"}, {"X-B", " c "}, {"X-C", ""}}));
  EXPECT_THAT(Refusal({{"http.headers", "X-A"}}), HasSubstr("http.headers: \"X-A\" is not a list"));
  EXPECT_THAT(Refusal({{"http.headers", "X-A: 'open"}}), HasSubstr("is not a list of headers"));
  EXPECT_THAT(Refusal({{"http.headers", "X-A: 'a' b"}}), HasSubstr("is not a list of headers"));
  EXPECT_THAT(Refusal({{"http.headers", "X A: 1"}}), HasSubstr("not a valid header name"));
  EXPECT_THAT(Refusal({{"http.headers", "X-A:1,x-a:2"}}), HasSubstr("twice"));
}

TEST(Options, HeadersCannotBeGivenInBothWays) {
  const std::string refusal = Refusal({{"http.headers", "X-A:1"}, {"http.headers.X-B", "2"}});
  EXPECT_THAT(refusal, HasSubstr("http.headers and http.headers.X-B are mutually exclusive"));
  EXPECT_THAT(Refusal({{"target.type", "app-engine"},
                       {"app-engine.headers", "X-A:1"},
                       {"app-engine.headers.X-B", "2"}}),
              HasSubstr("app-engine.headers and app-engine.headers.X-B are mutually exclusive"));
}

TEST(Options, EveryRefusalNamesTheKey) {
  EXPECT_THAT(Refusal({{"http.uri", "x"}}), HasSubstr("option http.uri: there is no such option"));
  EXPECT_THAT(Refusal({{"http.method", "BREW"}}), HasSubstr("http.method: \"BREW\" is not one of"));
  EXPECT_THAT(Refusal({{"sink.recovery.max-attempts", "0"}}),
              HasSubstr("sink.recovery.max-attempts"));
  EXPECT_THAT(Refusal({{"sink.recovery.max-backoff", "10us"}}),
              HasSubstr("sink.recovery.max-backoff"));
  EXPECT_THAT(Refusal({{"checkpoint-interval", "soon"}}),
              HasSubstr("checkpoint-interval: \"soon\""));
  EXPECT_THAT(Refusal({{"http.headers.X-A", "1"}, {"http.headers.x-a", "2"}}), HasSubstr("twice"));
  for (const std::string key : {"service", "version", "instance"}) {
    for (const std::string& value : {std::string("a/b"), std::string(257, 'a')}) {
      EXPECT_THAT(Refusal({{"target.type", "app-engine"}, {"app-engine." + key, value}}),
                  AllOf(HasSubstr("app-engine." + key), HasSubstr("at most 256 characters")));
    }
  }
}

TEST(Options, ABatchFitsInACheckpoint) {
  const auto refusal = [](const std::string& size) {
    return Refusal({{"sink.delivery-guarantee", "exactly-once"},
                    {"checkpoint-dir", "d"},
                    {"sink.staged.max-bytes", size}});
  };
  EXPECT_EQ(refusal("2gb"), "");
  EXPECT_THAT(refusal("2049mb"), HasSubstr("sink.staged.max-bytes must be at most 2gb"));
}

TEST(Options, KeysThatExcludeOrNeedEachOther) {
  EXPECT_THAT(Refusal({{"app-engine.service", "s"}}),
              HasSubstr("does not apply to target.type http"));
  EXPECT_THAT(Refusal({{"emulator-endpoint", "h:1"}, {"service-account-key-file", "k"}}),
              HasSubstr("service-account-key-file and emulator-endpoint are mutually exclusive"));
  EXPECT_THAT(Refusal({{"emulator-endpoint", "h:1"}, {"sink.channel-pool-size", "2"}}),
              HasSubstr("sink.channel-pool-size and emulator-endpoint are mutually exclusive"));
  EXPECT_THAT(Refusal({{"emulator-endpoint", "h:0"}}), HasSubstr("host:port"));
  EXPECT_THAT(Refusal({{"endpoint", "nowhere"}}), HasSubstr("host:port"));
  EXPECT_THAT(Refusal({{"sink.staged.max-tasks", "10"}}),
              HasSubstr("requires sink.delivery-guarantee"));
  EXPECT_THAT(Refusal({{"sink.delivery-guarantee", "exactly-once"}}), HasSubstr("checkpoint-dir"));
  EXPECT_THAT(Refusal({{"checkpoint-interval", "1s"}}),
              HasSubstr("checkpoint-interval requires --checkpoint-dir"));
  EXPECT_THAT(Refusal({{"sink.delivery-guarantee", "exactly-once"},
                       {"checkpoint-dir", "d"},
                       {"on-failure", "drop"}}),
              HasSubstr("cannot be combined with exactly-once"));
  EXPECT_THAT(Refusal({{"http.oidc.audience", "a"}}), HasSubstr("requires http.oidc"));
  EXPECT_THAT(Refusal({{"http.oidc.service-account-email", "a"},
                       {"http.oauth.service-account-email", "b"}}),
              HasSubstr("are mutually exclusive"));
  EXPECT_THAT(Refusal({{"endpoint", "h:1"},
                       {"tls", "true"},
                       {"tls-root-file", "roots.pem"},
                       {"service-account-key-file", "key.json"}}),
              HasSubstr("tls-root-file and service-account-key-file are mutually exclusive"));
  EXPECT_THAT(Refusal({{"body.format", "template"}}), HasSubstr("body.template"));
  EXPECT_THAT(Refusal({{"body.field", "x"}}), HasSubstr("body.field"));
  EXPECT_THAT(Refusal({{"on-failure", "dead-letter-file"}}), HasSubstr("dead-letter-file"));
}

TEST(Options, PubsubIsAtTheAddressOfTheQueueByDefault) {
  const auto parse = [](const GivenOptions& more) {
    GivenOptions given = {{"from", "pubsub:projects/p/subscriptions/sub"},
                          {"queue", "projects/p/locations/l/queues/q"},
                          {"http.url", "http://shop/"}};
    given.insert(given.end(), more.begin(), more.end());
    return ParseOptions(given);
  };
  const auto near = parse({{"endpoint", "h:1"}, {"tls", "true"}, {"tls-root-file", "r"}});
  ASSERT_TRUE(near.ok()) << near.status();
  EXPECT_EQ(near->subscription, "projects/p/subscriptions/sub");
  EXPECT_EQ(near->messages_at.endpoint, "h:1");
  EXPECT_TRUE(near->messages_at.is_tls);
  EXPECT_EQ(near->messages_at.tls_root_file, "r");
  const auto apart = parse({{"endpoint", "h:1"}, {"pubsub.service-account-key-file", "k"}});
  ASSERT_TRUE(apart.ok()) << apart.status();
  EXPECT_EQ(apart->messages_at.endpoint, "");
  EXPECT_EQ(apart->messages_at.key_file, "k");
  const auto refusal = [&](const GivenOptions& more) {
    return std::string(Message(parse(more).status()));
  };
  EXPECT_THAT(refusal({{"emulator-endpoint", "h:1"}}), HasSubstr("pubsub.endpoint is required"));
  EXPECT_THAT(refusal({{"from", "f.ndjson"}}), HasSubstr("cannot be combined with other sources"));
  EXPECT_THAT(refusal({{"pubsub.tls", "true"}}), HasSubstr("pubsub.tls requires pubsub.endpoint"));
  EXPECT_THAT(refusal({{"pubsub.ack-deadline", "5s"}}), HasSubstr("between 10s and 10min"));
  EXPECT_THAT(refusal({{"from", "pubsub:orders"}}), HasSubstr("orders"));
  EXPECT_THAT(Refusal({{"pubsub.endpoint", "h:1"}}), HasSubstr("pubsub.endpoint requires --from"));
}

TEST(Options, KafkaOptionsWithoutEffectAreRefused) {
  const auto refusal = [](const GivenOptions& more) {
    GivenOptions given = Least();
    given.front().second = "kafka:orders";
    given.insert(given.end(), more.begin(), more.end());
    return std::string(Message(ParseOptions(given).status()));
  };
  const GivenOptions::value_type brokers = {"kafka.brokers", "a:1,b:2"};
  const GivenOptions::value_type stop = {"kafka.stop-at-end", "true"};
  EXPECT_EQ(refusal({brokers, stop}), "");
  EXPECT_THAT(refusal({}), HasSubstr("--kafka.brokers is required"));
  EXPECT_THAT(refusal({{"kafka.brokers", "a"}}), HasSubstr("not HOST:PORT"));
  EXPECT_THAT(refusal({brokers, {"from", "f"}}), HasSubstr("other sources"));
  EXPECT_THAT(refusal({brokers, {"kafka.skip-deleted", "true"}}), HasSubstr("--checkpoint-dir"));
  EXPECT_THAT(refusal({brokers, stop, {"kafka.start-at", "latest"}}), HasSubstr("no run would"));
  EXPECT_THAT(refusal({brokers, stop, {"kafka.discovery-interval", "1s"}}),
              HasSubstr("cannot be combined"));
  EXPECT_THAT(Refusal({brokers}), HasSubstr("requires --from kafka:TOPIC"));
  EXPECT_THAT(Refusal({{"from", "kafka://a:1/t"}}), HasSubstr("write kafka:TOPIC"));
}

TEST(Options, AKafkaTopicIsFollowedWithoutCheckpointsOnlyOnRequest) {
  GivenOptions given = Least();
  given.front().second = "kafka:orders";
  given.emplace_back("kafka.brokers", "a:1");
  EXPECT_THAT(std::string(Message(ParseOptions(given).status())),
              HasSubstr("requires --checkpoint-dir"));
  for (const auto& way : GivenOptions{{"checkpoint-dir", "d"},
                                      {"kafka.start-at", "earliest"},
                                      {"kafka.start-at", "latest"},
                                      {"until-empty", "true"}}) {
    given.push_back(way);
    EXPECT_EQ(ParseOptions(given).status(), Status()) << way.first;
    given.pop_back();
  }
}

TEST(Options, ADeadLetterTopicNeedsItsPolicy) {
  const GivenOptions topic = {{"dead-letter-topic", "projects/p/topics/dead"}};
  EXPECT_THAT(Refusal(topic), HasSubstr("dead-letter-topic and on-failure"));
  EXPECT_THAT(Refusal({{"on-failure", "dead-letter-topic"}}), HasSubstr("must be used together"));
  EXPECT_THAT(Refusal({{"dead-letter-topic", "dead"}}), HasSubstr("option dead-letter-topic"));
  EXPECT_EQ(Refusal({topic[0], {"on-failure", "dead-letter-topic"}, {"pubsub.endpoint", "h:1"}}),
            "");
}

TEST(Options, KeysAreUnique) {
  std::map<std::string_view, int> counts;
  for (const Option& option : Options()) EXPECT_EQ(++counts[option.key], 1) << option.key;
}

}  // namespace
}  // namespace sluice::sink_runner
