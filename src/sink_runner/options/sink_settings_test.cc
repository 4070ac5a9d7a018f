// SPDX-License-Identifier: Apache-2.0
// The options of the command reach the library, or are refused by their keys.
#include "sink_runner/options/sink_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sink_runner/options/option_parser.h"
#include "sink_runner/options/option_table.h"

namespace sluice::sink_runner {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using namespace std::chrono_literals;

const GivenOptions kWriterKeys = {{"sink.in-flight.max-tasks", "7"},
                                  {"sink.channel-pool-size", "3"},
                                  {"sink.recovery.initial-backoff", "20ms"},
                                  {"sink.recovery.max-backoff", "3s"},
                                  {"sink.recovery.max-attempts", "4"},
                                  {"sink.recovery.not-found.initial-backoff", "30ms"},
                                  {"sink.recovery.not-found.max-backoff", "4s"},
                                  {"sink.recovery.not-found.max-attempts", "5"},
                                  {"sink.recovery.queue-wake-time", "10 min"},
                                  {"sink.metrics.per-destination", "true"}};
const GivenOptions kStagedKeys = {{"sink.staged.name-retention", "2h"},
                                  {"sink.staged.clock-skew-allowance", "1 min"},
                                  {"sink.staged.request-timeout", "5s"},
                                  {"sink.staged.max-tasks", "10"},
                                  {"sink.staged.max-bytes", "1mb"},
                                  {"sink.staged.verify-queue-retention", "false"},
                                  {"sink.staged.expired-envelope-policy", "drop"}};
const GivenOptions kLeast = {{"from", "orders.ndjson"},
                             {"queue", "projects/p/locations/l/queues/q"},
                             {"http.url", "http://shop/"}};
const GivenOptions kExactlyOnce = {{"sink.delivery-guarantee", "exactly-once"},
                                   {"checkpoint-dir", "d"}};

GivenOptions operator+(GivenOptions some, const GivenOptions& more) {
  some.insert(some.end(), more.begin(), more.end());
  return some;
}

StatusOr<sink::SinkSettings> Settings(const GivenOptions& more) {
  SLUICE_ASSIGN_OR_RETURN(const RunnerOptions options, ParseOptions(kLeast + more));
  return ToSinkSettings(options);
}

std::string SettingsRefusal(const GivenOptions& more) {
  return std::string(Message(Settings(more).status()));
}

TEST(SinkSettings, WithoutOptionsTheDefaultsApply) {
  EXPECT_EQ(Settings({})->writer_options, sink::WriterOptions());
  EXPECT_EQ(Settings({})->guarantee, sink::DeliveryGuarantee::kAtLeastOnce);
  EXPECT_EQ(Settings(kExactlyOnce)->guarantee, sink::DeliveryGuarantee::kExactlyOnce);
  EXPECT_EQ(Settings(kExactlyOnce)->staged_options, sink::StagedOptions());
}

TEST(SinkSettings, TheDefaultsInTheHelpAreThoseOfTheLibrary) {
  GivenOptions writer;
  GivenOptions staged = kExactlyOnce;
  for (const Option& option : Options()) {
    if (!option.key.starts_with("sink.") || option.default_value.empty()) continue;
    (option.key.starts_with("sink.staged.") ? staged : writer)
        .emplace_back(option.key, option.default_value);
  }
  EXPECT_EQ(Settings(writer)->writer_options, sink::WriterOptions());
  EXPECT_EQ(Settings(staged)->staged_options, sink::StagedOptions());
}

TEST(SinkSettings, EachOptionReachesItsSetting) {
  EXPECT_EQ(Settings(kWriterKeys)->writer_options,
            *sink::WriterOptions::Builder()
                 .set_max_in_flight_tasks(7)
                 .set_channel_pool_size(3)
                 .set_recovery_initial_backoff(20ms)
                 .set_recovery_max_backoff(3s)
                 .set_recovery_max_attempts(4)
                 .set_not_found_recovery_initial_backoff(30ms)
                 .set_not_found_recovery_max_backoff(4s)
                 .set_not_found_recovery_max_attempts(5)
                 .set_queue_wake_time(10min)
                 .set_per_destination_metrics(true)
                 .Build());
  EXPECT_EQ(Settings(kExactlyOnce + kStagedKeys)->staged_options,
            *sink::StagedOptions::Builder()
                 .set_name_retention(2h)
                 .set_clock_skew_allowance(1min)
                 .set_request_timeout(5s)
                 .set_max_staged_tasks(10)
                 .set_max_staged_bytes(1 << 20)
                 .set_verify_queue_retention(false)
                 .set_expired_envelope_policy(sink::ExpiredEnvelopePolicy::kDrop)
                 .Build());
}

TEST(SinkSettings, EachStagedOptionHasAnEffect) {
  for (const auto& option : kStagedKeys) {
    EXPECT_NE(Settings(kExactlyOnce + GivenOptions{option})->staged_options, sink::StagedOptions())
        << option.first;
  }
  for (const std::string policy : {"fail", "assume-committed", "create-anyway", "drop"}) {
    const auto settings =
        Settings(kExactlyOnce + GivenOptions{{"sink.staged.expired-envelope-policy", policy}});
    EXPECT_EQ(ToString(settings->staged_options->expired_envelope_policy()), policy);
  }
}

TEST(SinkSettings, ValuesOutOfRangeAreRefusedByKey) {
  for (const std::string key : {"sink.staged.name-retention", "sink.staged.request-timeout",
                                "sink.staged.max-tasks", "sink.staged.max-bytes"}) {
    EXPECT_THAT(
        SettingsRefusal(
            kExactlyOnce +
            GivenOptions{{key, key.ends_with("tasks") || key.ends_with("bytes") ? "0" : "0s"}}),
        HasSubstr(key + " must be at least 1"));
  }
  for (const std::string key : {"sink.staged.name-retention", "sink.staged.request-timeout",
                                "sink.staged.clock-skew-allowance"}) {
    EXPECT_THAT(SettingsRefusal(kExactlyOnce + GivenOptions{{key, "400000d"}}),
                AllOf(HasSubstr("option " + key), HasSubstr("292 years")));
    EXPECT_THAT(SettingsRefusal(kExactlyOnce + GivenOptions{{key, "-1 ms"}}),
                HasSubstr("option " + key));
  }
}

TEST(SinkSettings, StagedOptionsNeedExactlyOnceAlsoAtTheirDefaults) {
  const GivenOptions defaults = {{"sink.staged.name-retention", "1h"},
                                 {"sink.staged.clock-skew-allowance", "5 min"},
                                 {"sink.staged.request-timeout", "20s"},
                                 {"sink.staged.max-tasks", "100000"},
                                 {"sink.staged.max-bytes", "64mb"},
                                 {"sink.staged.verify-queue-retention", "true"},
                                 {"sink.staged.expired-envelope-policy", "fail"}};
  for (const auto& option : defaults) {
    for (const GivenOptions& mode :
         {GivenOptions{}, GivenOptions{{"sink.delivery-guarantee", "at-least-once"}}}) {
      EXPECT_THAT(SettingsRefusal(mode + GivenOptions{option}),
                  AllOf(HasSubstr(option.first), HasSubstr("sink.delivery-guarantee")));
    }
    EXPECT_EQ(SettingsRefusal(kExactlyOnce + GivenOptions{option}), "");
  }
}

TEST(SinkSettings, AWindowOfLessThanAMillisecondIsRefusedByTheThreeKeys) {
  const auto window = [](const std::string& retention, const std::string& skew,
                         const std::string& timeout) {
    return SettingsRefusal(kExactlyOnce + GivenOptions{{"sink.staged.name-retention", retention},
                                                       {"sink.staged.clock-skew-allowance", skew},
                                                       {"sink.staged.request-timeout", timeout}});
  };
  for (const std::string& refusal :
       {window("1s", "0s", "1s"), window("1000001ns", "0s", "1ms"), window("1s", "2s", "1ms")}) {
    EXPECT_THAT(refusal, AllOf(HasSubstr("sink.staged.name-retention"),
                               HasSubstr("sink.staged.clock-skew-allowance"),
                               HasSubstr("sink.staged.request-timeout"),
                               HasSubstr("one whole millisecond")));
  }
  EXPECT_EQ(window("1001ms", "0s", "1s"), "");
}

TEST(SinkSettings, CheckpointsAreMuchShorterThanTheDeadlineOfTheirTasks) {
  const auto interval = [](const GivenOptions& more) {
    return *CheckpointInterval(*ParseOptions(kLeast + kExactlyOnce + more));
  };
  EXPECT_EQ(interval({}), absl::Seconds(10));
  EXPECT_EQ(interval({{"checkpoint-interval", "10 min"}}), absl::Minutes(10));
  EXPECT_EQ(interval({{"checkpoint-interval", "2h"}}), absl::Minutes(13) + absl::Seconds(40));
}

TEST(SinkSettings, ADeadlineThatGoogleRefusesIsRefusedForItsService) {
  const auto timeout = [](const std::string& value, const GivenOptions& place) {
    return SettingsRefusal(kExactlyOnce + GivenOptions{{"sink.staged.request-timeout", value}} +
                           place);
  };
  EXPECT_EQ(timeout("30s", {}), "");
  EXPECT_THAT(timeout("31s", {}), HasSubstr("sink.staged.request-timeout is 31s; Google's"));
  EXPECT_THAT(timeout("31s", {{"endpoint", "r-cloudtasks.googleapis.com:443"}}),
              HasSubstr("sink.staged.request-timeout is 31s"));
  EXPECT_EQ(timeout("10 min", {{"endpoint", "127.0.0.1:8085"}}), "");
  EXPECT_EQ(timeout("10 min", {{"emulator-endpoint", "127.0.0.1:8085"}}), "");
}

TEST(SinkSettings, BackoffsInTheWrongOrderAreRefusedByKey) {
  EXPECT_THAT(SettingsRefusal({{"sink.recovery.not-found.max-backoff", "10ms"}}),
              HasSubstr("sink.recovery.not-found.max-backoff (10ms) must not be less than "
                        "sink.recovery.not-found.initial-backoff"));
}

}  // namespace
}  // namespace sluice::sink_runner
