// SPDX-License-Identifier: Apache-2.0
#include "config/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "config/header_options.h"
#include "config/option_table.h"
#include "config/queue_settings.h"

namespace sluice::config {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::string_view kFile = "sluice.yaml";

std::string ErrorsOf(std::string_view text) {
  const StatusOr<Config> config = ParseConfig(text, kFile);
  EXPECT_TRUE(absl::IsInvalidArgument(config.status())) << text;
  return std::string(Message(config.status()));
}

std::string ReadSource(const std::string& path) {
  std::ifstream in(std::string(SLUICE_SOURCE_DIR) + "/" + path);
  std::ostringstream text;
  text << in.rdbuf();
  return text.str();
}

TEST(Config, EverySettingOfAQueueIsRead) {
  const StatusOr<Config> config = ParseConfig(R"(
queues:
  - name: projects/p/locations/l/queues/q
    rate_limits:
      max_dispatches_per_second: 10.5
      max_burst_size: 7
      max_concurrent_dispatches: 3
    retry_config:
      max_attempts: -1
      max_retry_duration: "10s"
      min_backoff: 50ms
      max_backoff: 1m
      max_doublings: 2
    state: PAUSED
    log_sampling_ratio: 0.5
    task_ttl: 10d
    tombstone_ttl: 2h
    http_target: {uri_override: {host: shop.example, port: 8080}, http_method: PUT}
    app_engine_routing_override: {service: worker}
    flow_control: {mode: on, rate: 5/s, burst: 2, concurrency: 1, ordered: true, throttle: queue}
    dispatch_deadline: 30s
    history: full
    events: hook-events
    results: answers
    no_retry: [410, 422]
    jitter: true
    user_agent: Shop/1.0
    sign: hooks
    preset: webhooks
)",
                                              kFile);
  ASSERT_TRUE(config.ok()) << config.status();
  ASSERT_EQ(config->queues.size(), 1u);
  const QueueDeclaration& queue = config->queues[0];
  EXPECT_EQ(queue.name.ToString(), "projects/p/locations/l/queues/q");
  EXPECT_EQ(queue.settings.max_dispatches_per_second, 10.5);
  EXPECT_EQ(queue.settings.max_burst_size, 7);
  EXPECT_EQ(queue.settings.max_concurrent_dispatches, 3);
  EXPECT_EQ(queue.settings.max_attempts, -1);
  EXPECT_EQ(queue.settings.max_retry_duration, absl::Seconds(10));
  EXPECT_EQ(queue.settings.min_backoff, absl::Milliseconds(50));
  EXPECT_EQ(queue.settings.max_backoff, absl::Minutes(1));
  EXPECT_EQ(queue.settings.max_doublings, 2);
  EXPECT_EQ(queue.state, core::QueueState::kPaused);
  EXPECT_EQ(queue.settings.log_sampling_ratio, 0.5);
  EXPECT_EQ(queue.settings.task_ttl, absl::Hours(240));
  EXPECT_EQ(queue.settings.tombstone_ttl, absl::Hours(2));
  ASSERT_NE(queue.settings.targets, nullptr);
  EXPECT_EQ(queue.settings.targets->host, std::optional<std::string>("shop.example"));
  EXPECT_EQ(queue.settings.targets->port, std::optional<std::int64_t>(8080));
  EXPECT_EQ(queue.settings.targets->method, core::HttpMethod::kPut);
  EXPECT_EQ(queue.settings.targets->service, "worker");
  EXPECT_EQ(queue.options.size(), HeaderOptions().size());
  EXPECT_EQ(queue.positions.size(), QueueSettings().size());
}

QueueDeclaration QueueOf(std::string_view settings) {
  const StatusOr<Config> config = ParseConfig(
      fmt::format("queues:\n- name: projects/p/locations/l/queues/q\n{}", settings), kFile);
  EXPECT_TRUE(config.ok()) << config.status();
  return config.ok() && config->queues.size() == 1 ? config->queues[0] : QueueDeclaration();
}

TEST(Config, AcceptsAQueueAsTheApiPrintsIt) {
  const QueueDeclaration queue = QueueOf(R"(
  appEngineHttpQueue:
    appEngineRoutingOverride: {host: v1.worker.p.uc.r.appspot.com, service: worker, version: v1}
  httpTarget:
    headerOverrides: [{header: {key: X-A, value: b}}]
    uriOverride: {scheme: HTTP, pathOverride: {path: /x}, uriOverrideEnforceMode: ALWAYS}
  purgeTime: '2026-01-01T00:00:00Z'
  rateLimits:
    maxBurstSize: 10
    maxConcurrentDispatches: 1000
    maxDispatchesPerSecond: 500.0
  retryConfig:
    maxAttempts: 100
    maxBackoff: 3600s
    maxDoublings: 16
    minBackoff: 0.100s
  stackdriverLoggingConfig: {samplingRatio: 1.0}
  state: RUNNING
  stats: {tasksCount: '5'}
  taskTtl: 2678400s
  tombstoneTtl: 3600s
  type: PUSH
)");
  EXPECT_EQ(queue.settings.max_burst_size, 10);
  EXPECT_EQ(queue.settings.max_dispatches_per_second, 500);
  EXPECT_EQ(queue.settings.min_backoff, absl::Milliseconds(100));
  EXPECT_EQ(queue.settings.log_sampling_ratio, 1);
  EXPECT_EQ(queue.settings.tombstone_ttl, absl::Hours(1));
  ASSERT_NE(queue.settings.targets, nullptr);
  EXPECT_EQ(queue.settings.targets->path, std::optional<std::string>("/x"));
  EXPECT_EQ(queue.settings.targets->headers->at(0).name, "X-A");
  EXPECT_EQ(queue.settings.targets->version, "v1");
}

TEST(Config, AcceptsTheKeysOfAppEngine) {
  const QueueDeclaration queue = QueueOf(R"(
  rate: 30/m
  bucket_size: 7
  max_concurrent_requests: 50
  mode: push
  target: v2.worker
  retry_parameters:
    task_retry_limit: 7
    task_age_limit: 2d
    min_backoff_seconds: 0.5
    max_backoff_seconds: 300
    max_doublings: 0
)");
  EXPECT_EQ(queue.settings.max_dispatches_per_second, 0.5);
  EXPECT_EQ(queue.settings.max_burst_size, 7);
  EXPECT_EQ(queue.settings.max_concurrent_dispatches, 50);
  EXPECT_EQ(queue.settings.max_attempts, 8) << "App Engine does not count the first";
  EXPECT_EQ(queue.settings.max_retry_duration, absl::Hours(48));
  EXPECT_EQ(queue.settings.min_backoff, absl::Milliseconds(500));
  EXPECT_EQ(queue.settings.max_backoff, absl::Minutes(5));
  EXPECT_EQ(queue.settings.max_doublings, 0);
  EXPECT_EQ(queue.settings.targets->service, "worker");
  EXPECT_EQ(queue.settings.targets->version, "v2");
  EXPECT_EQ(queue.state, std::nullopt);

  const QueueDeclaration off = QueueOf("  rate: 0/s\n");
  EXPECT_EQ(off.state, core::QueueState::kPaused);
  EXPECT_EQ(off.settings.max_dispatches_per_second, std::nullopt);
}

TEST(Config, ASettingWithTwoNamesIsRefused) {
  constexpr std::string_view kName = "queues:\n- name: projects/p/locations/l/queues/q\n";
  EXPECT_EQ(ErrorsOf(fmt::format("{}  rateLimits: {{maxBurstSize: 5}}\n  bucket_size: 6\n", kName)),
            "sluice.yaml:4:3: queues[0].bucket_size: rate_limits.max_burst_size is already set at "
            "sluice.yaml:3:30");
  EXPECT_THAT(ErrorsOf(fmt::format("{}  rate: 0/s\n  state: RUNNING\n", kName)),
              HasSubstr("0 pauses the queue, but \"state\" is RUNNING"));
  EXPECT_THAT(ErrorsOf(fmt::format("{}  rate: 5/week\n", kName)),
              HasSubstr("not a rate such as 5/s"));
  EXPECT_THAT(ErrorsOf(fmt::format("{}  mode: pull\n", kName)), HasSubstr("push queues"));
  EXPECT_THAT(ErrorsOf(fmt::format("{}  target: a b\n", kName)),
              HasSubstr("queues[0].app_engine_routing_override"));
}

TEST(Config, ZeroAttemptsMeanOneAndNotTheDefault) {
  EXPECT_EQ(QueueOf("  retry_config: {max_attempts: 0}\n").settings.max_attempts, 1);
  EXPECT_EQ(QueueOf("").settings.max_attempts, std::nullopt);
}

TEST(Config, SwitchesHaveEverySpellingOfYaml) {
  ServerOptions options;
  options.in_memory = true;
  const Config config = ParseConfig("strict: True\nin_memory: FALSE\n", kFile).value();
  ASSERT_TRUE(ApplySettings(config, &options).ok());
  EXPECT_TRUE(options.strict);
  EXPECT_FALSE(options.in_memory);
  EXPECT_THAT(ErrorsOf("strict: Yes\n"), HasSubstr("\"Yes\" is not true or false"));
}

TEST(Config, ACodeFenceIsNamedAsTheCause) {
  EXPECT_THAT(ErrorsOf("```yaml\nstrict: true\n```\n"), HasSubstr("line 1 is a code fence"));
}

TEST(Config, AFractionalRetryDurationIsRefusedOnlyInStrictMode) {
  const std::string text = "queues: [{name: q, retry_config: {max_retry_duration: 1.5s}}]\n";
  EXPECT_EQ(ParseConfig(text, kFile).value().notes.at(0).rule, "fractional-retry-duration");
  EXPECT_THAT(ErrorsOf(text + "strict: true\n"),
              HasSubstr(":1:55: queues[0].retry_config.max_retry_duration: must be a whole"));
}

TEST(Config, TheTargetOfAQueueIsHeldToTheRulesOfTheApiInStrictMode) {
  const std::string text = "queues: [{name: q, http_target: {uri_override: {}}}]\n";
  EXPECT_EQ(ParseConfig(text, kFile).value().notes.at(0).rule, "empty-uri-override");
  EXPECT_THAT(ErrorsOf(text + "strict: true\n"), HasSubstr(":1:33: queues[0].http_target: "));
}

TEST(Config, AListWithAnEmptyEntryIsNotAnEmptyList) {
  EXPECT_EQ(ErrorsOf("tokens: {service_accounts: ['']}\n"),
            "sluice.yaml:1:29: tokens.service_accounts: an entry is empty");
}

TEST(Config, ServerOptionsAreReadInGroupsAndAsLists) {
  const StatusOr<Config> config = ParseConfig(
      "listen: [127.0.0.1:0, '[::1]:1']\n"
      "log:\n  level: warn\n"
      "limits: {dispatches_per_second_max: 1000000}\n"
      "in_memory: true\n",
      kFile);
  ASSERT_TRUE(config.ok()) << config.status();
  ServerOptions options;
  ASSERT_TRUE(ApplySettings(*config, &options).ok());
  EXPECT_EQ(options.listen, (std::vector<ListenAddress>{{"127.0.0.1", 0}, {"::1", 1}}));
  EXPECT_EQ(options.log_level, telemetry::LogLevel::kWarn);
  EXPECT_EQ(options.limits.dispatches_per_second_max, 1e6);
  EXPECT_TRUE(options.in_memory);
  EXPECT_EQ(options.data_dir, ServerOptions().data_dir);
}

TEST(Config, AnEmptyFileDeclaresNothing) {
  for (const std::string_view text : {"", "# only a comment\n", "queues:\n", "queues: []\n"}) {
    const StatusOr<Config> config = ParseConfig(text, kFile);
    ASSERT_TRUE(config.ok()) << text << config.status();
    EXPECT_TRUE(config->queues.empty());
    EXPECT_TRUE(config->settings.empty());
  }
}

TEST(Config, AnInvalidValueIsReportedWithPositionKeyValueAndWhatIsAllowed) {
  EXPECT_EQ(ErrorsOf("listen: 127.0.0.1:0\ndurability: fsync\n"),
            "sluice.yaml:2:13: durability: \"fsync\" is not one of sync|os");
  EXPECT_EQ(ErrorsOf("queues:\n"
                     "  - name: projects/p/locations/l/queues/q\n"
                     "    rate_limits:\n"
                     "      max_dispatches_per_second: 0\n"),
            "sluice.yaml:4:34: queues[0].rate_limits.max_dispatches_per_second: 0 is outside "
            "1e-09 to 1000000000 per second");
}

TEST(Config, UnknownKeysAreRefusedWithASuggestion) {
  EXPECT_EQ(ErrorsOf("data-dir: x\n"),
            "sluice.yaml:1:1: data-dir: unknown key; did you mean data_dir?");
  EXPECT_EQ(ErrorsOf("limits:\n  queue_max: 3\n"),
            "sluice.yaml:2:3: limits.queue_max: unknown key; did you mean limits.queues_max?");
  EXPECT_THAT(ErrorsOf("queues:\n  - name: projects/p/locations/l/queues/q\n"
                       "    retry_config: {max_atempts: 3}\n"),
              HasSubstr("did you mean retry_config.max_attempts?"));
  EXPECT_THAT(ErrorsOf("queues:\n  - name: projects/p/locations/l/queues/q\n"
                       "    maxAttempts: 3\n"),
              HasSubstr("did you mean retry_config.max_attempts?"));
  EXPECT_THAT(ErrorsOf("dataDir: x\n"), HasSubstr("did you mean data_dir?"));
  EXPECT_THAT(ErrorsOf("completely_different: 1\n"), Not(HasSubstr("did you mean")));
  EXPECT_THAT(ErrorsOf("rateLimits: {maxBurstSize: 3}\n"),
              HasSubstr("rateLimits: belongs in an entry of queues"));
}

TEST(Config, AllErrorsAreReportedTogether) {
  const std::string errors = ErrorsOf(
      "durability: fsync\n"
      "in_memory: maybe\n"
      "queues:\n"
      "  - name: projects/p/locations/l/queues/under_score\n"
      "  - state: STOPPED\n");
  EXPECT_THAT(errors, HasSubstr("sluice.yaml:1:13: durability"));
  EXPECT_THAT(errors, HasSubstr("sluice.yaml:2:12: in_memory"));
  EXPECT_THAT(errors, HasSubstr("sluice.yaml:4:11: queues[0].name"));
  EXPECT_THAT(errors, HasSubstr("sluice.yaml:5:12: queues[1].state: \"STOPPED\""));
  EXPECT_THAT(errors, HasSubstr("queues[1].name: required"));
}

TEST(Config, ErrorsBeyondTheMaximumAreCounted) {
  std::string text;
  for (int i = 0; i < 25; ++i) text += fmt::format("unknown_{}: 1\n", i);
  EXPECT_THAT(ErrorsOf(text), HasSubstr("... and 5 more"));
}

TEST(Config, ValuesOfTheWrongTypeAreRefused) {
  EXPECT_THAT(ErrorsOf("- a\n"), HasSubstr("the file must be a map"));
  EXPECT_THAT(ErrorsOf("limits: 3\n"), HasSubstr("limits must be a map"));
  EXPECT_THAT(ErrorsOf("queues: {a: b}\n"), HasSubstr("queues: must be a list"));
  EXPECT_THAT(ErrorsOf("queues: [a]\n"), HasSubstr("queues[0] must be a map"));
  EXPECT_THAT(ErrorsOf("data_dir:\n"), HasSubstr("data_dir: has no value"));
  EXPECT_THAT(ErrorsOf("data_dir: [a]\n"), HasSubstr("is a list or a map"));
  EXPECT_THAT(ErrorsOf("data_dir: a\ndata_dir: b\n"), HasSubstr(":2:1: data_dir: given twice"));
  EXPECT_THAT(ErrorsOf("in_memory: true\n---\nin_memory: true\n"), HasSubstr("a second document"));
  EXPECT_THAT(ErrorsOf("port_file: p\n"), HasSubstr("only as --port-file"));
  EXPECT_THAT(ErrorsOf("a: [\n"), HasSubstr("not YAML"));
  EXPECT_THAT(ErrorsOf("a: *nowhere\n"), HasSubstr("not YAML"));
  EXPECT_THAT(ErrorsOf("queues:\n\t- name: a\n"), HasSubstr("indented with a tab"));
  EXPECT_THAT(ErrorsOf("log:\n  level:\xc2\xa0info\n  format: text\n"),
              HasSubstr("no-break space"));
}

TEST(Config, ANoBreakSpaceIsNamedAlthoughTheYamlIsValid) {
  for (const char* text : {"log:\n  level:\u00a0warn\n", "log:\n\u00a0\u00a0level: warn\n",
                           "log:\n  level: warn\u00a0\n", "queues:\n  -\u00a0name: q\n"}) {
    EXPECT_THAT(ErrorsOf(text), HasSubstr("(line 2 has a no-break space, U+00A0; replace it"))
        << text;
  }
  EXPECT_TRUE(ParseConfig("# 10\u00a0MB\nlog:\n  level: warn\n", "f.yaml").ok());
}

// yaml-cpp's LoadAll loops forever on such a file.
TEST(Config, InvalidYamlDoesNotMakeTheParserHang) {
  for (const char* text : {",i:\n  d: 1{c: d}]\nq\n", ",", ",a: b\n"}) {
    const StatusOr<Config> config = ParseConfig(text, "f.yaml");
    EXPECT_FALSE(config.ok()) << text;
  }
}

TEST(Config, AnOpenQuoteInADirectoryOrBucketSaysWhereTheDataMayBe) {
  for (const std::string text : {"data_dir: \"data\n", "backup:\n  to: 's3://backups/a\n"}) {
    EXPECT_THAT(ErrorsOf(text + "project: shop\n"), HasSubstr("under the misread name"));
    const Config config = ParseConfig(text, kFile).value();
    EXPECT_TRUE(config.settings.at(0).value.ends_with("a "));
    EXPECT_THAT(config.notes.at(0).text, HasSubstr("under the misread name"));
  }
  EXPECT_THAT(ErrorsOf("tls.cert: \"a\nproject: shop\n"), Not(HasSubstr("misread name")));
  EXPECT_THAT(ErrorsOf("durability: \"os\n"), HasSubstr("closing quote is missing"));
}

TEST(Config, AnOptionThatIsWrittenInBothFormsGetsAWarning) {
  const Config config =
      ParseConfig("log.level: warn\nlog: {level: info, format: json}\n", kFile).value();
  ASSERT_EQ(config.notes.size(), 1u);
  EXPECT_THAT(config.notes[0].text, HasSubstr(":2:7: log.level: replaces the value in line 1"));
}

TEST(Config, AListThatWouldReplaceAnotherIsAnError) {
  for (const std::string text : {"dispatch: {deny: [a.test]}\ndispatch.deny: [b.test]\n",
                                 "dispatch.deny: a.test\ndispatch: {deny: b.test}\n",
                                 "dispatch.deny: [a.test]\ndispatch: {deny: []}\n",
                                 "access.bindings: [{role: admin, members: allUsers}]\n"
                                 "access: {bindings: [{role: reader, members: allUsers}]}\n"}) {
    EXPECT_THAT(ErrorsOf(text), HasSubstr("would replace the list in line 1")) << text;
  }
  for (const std::string text :
       {"dispatch: {deny: [a.test, b.test]}\ndispatch.deny: [b.test, 'a.test']\n",
        "dispatch.deny: a.test\ndispatch: {deny: [a.test]}\n",
        "dispatch.deny: []\ndispatch: {deny: [a.test]}\n"}) {
    EXPECT_THAT(ParseConfig(text, kFile).value().notes.at(0).text,
                HasSubstr("replaces the value in line 1"));
  }
}

// Outside quotes, yaml-cpp takes a NUL byte for a backslash, and may then produce invalid UTF-8.
TEST(Config, AnExceptionOfALibraryDoesNotEndTheProcess) {
  const std::string text = std::string("topics:\n- name: a") + '\0' + "_\n";
  EXPECT_THAT(ErrorsOf(text), HasSubstr(std::string(kFile)));
}

TEST(Config, TextThatIsNotUtf8IsRefusedWithItsLine) {
  EXPECT_THAT(ErrorsOf("topics:\n  - name: projects/p/topics/t\n    labels: {city: K\xf6ln}\n"),
              HasSubstr("sluice.yaml:3: not UTF-8"));
}

TEST(Config, AResourceThatContainsItselfIsRefused) {
  EXPECT_THAT(ErrorsOf("topics:\n  - &a {name: projects/p/topics/t, labels: *a}\n"),
              HasSubstr("topics[0].labels.labels: is a list or a map"));
}

TEST(Config, AQueueDeclaredTwiceIsRefusedWithBothPositions) {
  const std::string errors = ErrorsOf(
      "queues:\n"
      "  - name: projects/p/locations/l/queues/q\n"
      "  - name: projects/p/locations/l/queues/q\n");
  EXPECT_THAT(errors, HasSubstr("sluice.yaml:3:5"));
  EXPECT_THAT(errors, HasSubstr("already declared at sluice.yaml:2:5"));
}

TEST(Config, MinBackoffAboveMaxBackoffIsRefused) {
  EXPECT_THAT(ErrorsOf("queues:\n  - name: projects/p/locations/l/queues/q\n"
                       "    retry_config: {min_backoff: 10s, max_backoff: 5s}\n"),
              HasSubstr("min_backoff: 10s is above max_backoff 5s"));
}

TEST(Config, QueuesAreCheckedAgainstTheFinalLimits) {
  const StatusOr<Config> config = ParseConfig(
      "queues:\n  - name: projects/p/locations/l/queues/q\n"
      "    rate_limits: {max_dispatches_per_second: 501}\n",
      kFile);
  ASSERT_TRUE(config.ok());
  core::TaskLimits limits;
  EXPECT_EQ(Message(CheckQueues(*config, limits)),
            "sluice.yaml:3:46: rate_limits.max_dispatches_per_second of "
            "projects/p/locations/l/queues/q: 501 is above limits.dispatches_per_second_max 500");
  limits.dispatches_per_second_max = 501;
  EXPECT_TRUE(CheckQueues(*config, limits).ok());
}

TEST(Config, TheQuickstartExampleIsValid) {
  const StatusOr<Config> config =
      ParseConfig(ReadSource("docs/examples/quickstart.yaml"), "quickstart.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_FALSE(config->queues.empty());
  EXPECT_TRUE(CheckQueues(*config, core::TaskLimits()).ok());
}

TEST(Config, TopicsAndSubscriptionsHaveTheFormatOfTheApi) {
  const auto config = ParseConfig(R"(
topics:
  - name: projects/p/topics/orders
    messageRetentionDuration: 3600s
subscriptions:
  - {name: projects/p/subscriptions/sub, topic: projects/p/topics/orders, retainAckedMessages: true}
)",
                                  "c.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->messaging.topics.at(0).config.retention, absl::Hours(1));
  EXPECT_TRUE(config->messaging.subscriptions.at(0).config.retains_acked);
}

TEST(Config, ErrorsInTopicsAndSubscriptionsHaveAPosition) {
  const auto config = ParseConfig(
      "topics:\n"
      "  - name: projects/p/topics/ab\n"
      "  - {name: projects/p/topics/abc, nonsense: 1}\n"
      "subscriptions:\n"
      "  - {name: projects/p/subscriptions/sub, topic: projects/p/topics/abc,\n"
      "     ackDeadlineSeconds: 601}\n",
      "c.yaml");
  const std::string text(Message(config.status()));
  EXPECT_THAT(text, testing::HasSubstr("c.yaml:2:5: topics[0]"));
  EXPECT_THAT(text, testing::HasSubstr("the topic id has 2 characters"));
  EXPECT_THAT(text, testing::HasSubstr("c.yaml:3:35: topics[1].nonsense: unknown key"));
  EXPECT_THAT(text, testing::HasSubstr("subscriptions[0]: ack_deadline_seconds is 601"));
}

}  // namespace
}  // namespace sluice::config
