// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/filter.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "google/cloud/tasks/v2/queue.pb.h"
#include "google/protobuf/text_format.h"

namespace sluice::front::filter_test {
namespace {

using google::cloud::tasks::v2::Queue;

Queue SomeQueue() {
  Queue queue;
  const bool is_parsed = google::protobuf::TextFormat::ParseFromString(
      R"pb(
        name: "projects/p/locations/l/queues/Mail-out"
        state: PAUSED
        rate_limits { max_dispatches_per_second: 2.5 max_concurrent_dispatches: 10 }
        retry_config {
          max_attempts: -1
          min_backoff { nanos: 100000000 }
          max_backoff { seconds: 3600 }
        }
        purge_time { seconds: 1769846400 }
        http_target {
          uri_override { host: "example.com" port: 0 }
          header_overrides { header { key: "A" value: "1" } }
          header_overrides { header { key: "B" value: "2" } }
        }
      )pb",
      &queue);
  EXPECT_TRUE(is_parsed);
  return queue;
}

// Returns whether the filter matches SomeQueue, or -1 for a syntax error.
int Outcome(const std::string& text) {
  const StatusOr<Filter> filter = Filter::Parse(text, *Queue::descriptor());
  if (!filter.ok()) {
    EXPECT_TRUE(absl::IsInvalidArgument(filter.status())) << text;
    return -1;
  }
  return filter->Matches(SomeQueue()) ? 1 : 0;
}

TEST(Filter, EmptyMatchesEverything) {
  EXPECT_EQ(Outcome(""), 1);
  EXPECT_EQ(Outcome(" \t\n"), 1);
  EXPECT_TRUE(Filter().matches_everything());
}

TEST(Filter, EnumsCompareByNameOrNumber) {
  EXPECT_EQ(Outcome("state: PAUSED"), 1);  // the documented sample
  EXPECT_EQ(Outcome("state=paused"), 1);
  EXPECT_EQ(Outcome("state = 2"), 1);
  EXPECT_EQ(Outcome("state!=\"PAUSED\""), 0);
  EXPECT_EQ(Outcome("state=RUNNING"), 0);
  EXPECT_EQ(Outcome("state>RUNNING"), 1);
  EXPECT_EQ(Outcome("state=SLEEPING"), -1);
}

TEST(Filter, NumbersCompareByValue) {
  EXPECT_EQ(Outcome("rate_limits.max_dispatches_per_second=2.5"), 1);
  EXPECT_EQ(Outcome("rateLimits.maxDispatchesPerSecond<2.6"), 1);
  EXPECT_EQ(Outcome("rateLimits.maxDispatchesPerSecond<2.5"), 0);
  EXPECT_EQ(Outcome("rateLimits.maxDispatchesPerSecond<=2.5"), 1);
  EXPECT_EQ(Outcome("rateLimits.maxConcurrentDispatches>=10"), 1);
  EXPECT_EQ(Outcome("rateLimits.maxConcurrentDispatches>10"), 0);
  EXPECT_EQ(Outcome("retry_config.max_attempts=-1"), 1);
  EXPECT_EQ(Outcome("retry_config.max_attempts=1.5"), -1);
  EXPECT_EQ(Outcome("retry_config.max_attempts=many"), -1);
  EXPECT_EQ(Outcome("rateLimits.maxDispatchesPerSecond=nan"), -1);
}

TEST(Filter, TextIsComparedWithoutCase) {
  EXPECT_EQ(Outcome("name=\"projects/p/locations/l/queues/mail-OUT\""), 1);
  EXPECT_EQ(Outcome("name:mail"), 1);
  EXPECT_EQ(Outcome("name:'MAIL-'"), 1);
  EXPECT_EQ(Outcome("name:post"), 0);
  EXPECT_EQ(Outcome("name!=mail"), 1);
  EXPECT_EQ(Outcome(R"(name:"a\"b")"), 0);
}

TEST(Filter, DurationsAndTimesCompareByLengthAndInstant) {
  EXPECT_EQ(Outcome("retry_config.min_backoff=0.1s"), 1);
  EXPECT_EQ(Outcome("retry_config.max_backoff>=\"3600s\""), 1);
  EXPECT_EQ(Outcome("retry_config.max_backoff>1h"), 0);
  EXPECT_EQ(Outcome("retry_config.max_backoff<1d"), 1);
  EXPECT_EQ(Outcome("retry_config.max_backoff>soon"), -1);
  EXPECT_EQ(Outcome("purge_time>\"2026-01-31T07:59:59Z\""), 1);
  EXPECT_EQ(Outcome("purge_time=\"2026-01-31T09:00:00+01:00\""), 1);
  EXPECT_EQ(Outcome("purge_time>yesterday"), -1);
}

TEST(Filter, UnsetFieldsCompareAsZero) {
  EXPECT_EQ(Outcome("Stackdriver_Logging_Config.SamplingRatio=0"), 1);
  EXPECT_EQ(Outcome("stackdriver_logging_config.sampling_ratio!=0"), 0);
  EXPECT_EQ(Outcome("NOT stackdriver_logging_config.sampling_ratio=0"), 0);
  EXPECT_EQ(Outcome("retry_config.max_retry_duration<1h"), 1);
  EXPECT_EQ(Outcome("http_target.uri_override.scheme=HTTP"), 0);
  // Set to zero.
  EXPECT_EQ(Outcome("http_target.uri_override.port=0"), 1);
}

TEST(Filter, AStarMatchesPresence) {
  EXPECT_EQ(Outcome("purge_time:*"), 1);
  EXPECT_EQ(Outcome("stackdriver_logging_config:*"), 0);
  EXPECT_EQ(Outcome("http_target.header_overrides:*"), 1);
  EXPECT_EQ(Outcome("name:\"*\""), 0);  // a quoted star is not a wildcard
  EXPECT_EQ(Outcome("stackdriver_logging_config=1"), -1);
}

TEST(Filter, OneMatchingElementOfARepeatedFieldIsSufficient) {
  EXPECT_EQ(Outcome("http_target.header_overrides.header.key=B"), 1);
  EXPECT_EQ(Outcome("http_target.header_overrides.header.key=C"), 0);
}

TEST(Filter, OrBindsTighterThanAnd) {
  EXPECT_EQ(Outcome("state=RUNNING OR state=PAUSED AND name:mail"), 1);
  EXPECT_EQ(Outcome("state=PAUSED OR state=RUNNING AND name:post"), 0);
  EXPECT_EQ(Outcome("state=PAUSED OR (state=RUNNING AND name:post)"), 1);
}

TEST(Filter, AdjacentConditionsAreJoinedByAnd) {
  EXPECT_EQ(Outcome("state=PAUSED name:mail"), 1);
  EXPECT_EQ(Outcome("state=PAUSED name:post"), 0);
  EXPECT_EQ(Outcome("state=PAUSED\nAND name:mail"), 1);
}

TEST(Filter, NotAndMinusNegate) {
  EXPECT_EQ(Outcome("NOT state=PAUSED"), 0);
  EXPECT_EQ(Outcome("-state=PAUSED"), 0);
  EXPECT_EQ(Outcome("-state=RUNNING"), 1);
  EXPECT_EQ(Outcome("-(state=RUNNING OR name:post)"), 1);
  EXPECT_EQ(Outcome("NOT (state=PAUSED name:mail)"), 0);
}

TEST(Filter, SyntaxErrorsHaveAPosition) {
  for (const char* text : {"state",
                           "state=",
                           "=PAUSED",
                           "state==PAUSED",
                           "(state=PAUSED",
                           "state=PAUSED)",
                           "()",
                           "AND",
                           "state=PAUSED AND",
                           "state=PAUSED OR",
                           "NOT",
                           "-",
                           "state=PAUSED and name:mail",
                           "name=\"open",
                           "name=~\"m.*\"",
                           "name!~m",
                           "state,PAUSED",
                           "!state=PAUSED",
                           "\"text\"",
                           "colour=red",
                           "name.first=x",
                           "purge_time.seconds=1",
                           "state=(PAUSED OR RUNNING)"}) {
    EXPECT_EQ(Outcome(text), -1) << text;
  }
  const auto filter = Filter::Parse("state=PAUSED colour=red", *Queue::descriptor());
  EXPECT_NE(Message(filter.status()).find("byte 14"), std::string_view::npos)
      << Message(filter.status());
}

TEST(Filter, LengthAndDepthAreBounded) {
  std::string deep = "state=PAUSED";
  for (int i = 0; i < kFilterDepthMax; ++i) deep = "(" + deep + ")";
  EXPECT_EQ(Outcome(deep), 1);
  EXPECT_EQ(Outcome("(" + deep + ")"), -1);
  EXPECT_EQ(Outcome(std::string(kFilterBytesMax, '(')), -1);
  EXPECT_EQ(Outcome(std::string(kFilterBytesMax, ' ')), 1);
  EXPECT_EQ(Outcome(std::string(kFilterBytesMax + 1, ' ')), -1);
}

TEST(Filter, RandomTextNeverCrashes) {
  const std::vector<std::string> pieces = {"state",
                                           "rate_limits.",
                                           "name",
                                           "=",
                                           "!=",
                                           "<",
                                           ":",
                                           ">=",
                                           "(",
                                           ")",
                                           "AND",
                                           "OR",
                                           "NOT",
                                           "-",
                                           "\"",
                                           "'",
                                           "\\",
                                           " ",
                                           "*",
                                           "PAUSED",
                                           "1e999",
                                           "-1",
                                           "~",
                                           "\xFF",
                                           "purge_time",
                                           ".",
                                           std::string(1, '\0')};
  constexpr int kRounds = 20'000;
  std::mt19937 random(7);  // NOLINT: a fixed seed makes failures repeat
  const Queue queue = SomeQueue();
  int understood = 0;
  for (int round = 0; round < kRounds; ++round) {
    std::string text;
    for (std::size_t n = random() % 12; n > 0; --n) {
      text += random() % 8 == 0 ? std::string(1, static_cast<char>(random()))
                                : pieces[random() % pieces.size()];
    }
    const auto filter = Filter::Parse(text, *Queue::descriptor());
    if (!filter.ok()) continue;
    ++understood;
    static_cast<void>(filter->Matches(queue));
  }
  EXPECT_GT(understood, 0);
}

}  // namespace
}  // namespace sluice::front::filter_test
