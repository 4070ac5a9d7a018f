// SPDX-License-Identifier: Apache-2.0
// Tests of App Engine's files as configuration files.
#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/text_encoding.h"
#include "config/config.h"
#include "config/plan/plan_text.h"
#include "config/short_declarations.h"
#include "config/testing/applied_file.h"

namespace sluice::config::queue_yaml_test {
namespace {

using fixture::ChangesOf;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

constexpr std::string_view kEveryKey = R"(application: shop
total_storage_limit: 1.5G
queue:
- name: mail
  mode: push
  rate: 90/m
  bucket_size: 40
  max_concurrent_requests: 10
  target: v2.worker
  acl:
  - user_email: ann@shop.example
  retry_parameters:
    task_retry_limit: 7
    task_age_limit: 1.5d
    min_backoff_seconds: .5
    max_backoff_seconds: 200
    max_doublings: 0
- name: leased
  mode: pull
  acl:
  - writer_email: bob@shop.example
  retry_parameters:
    task_retry_limit: 3
)";

std::string ErrorsOf(std::string_view text) {
  return std::string(Message(ParseConfig(text, "q.yaml").status()));
}

std::vector<std::string> NotesOf(std::string_view text) {
  const Config config = ParseConfig(text, "q.yaml").value();
  std::vector<std::string> texts;
  for (const Note& note : config.notes) texts.push_back(note.text);
  return texts;
}

QueueName Named(std::string_view id) { return {{"local", "local"}, std::string(id)}; }

class QueueYamlTest : public ::testing::Test {
 protected:
  static core::TaskLimits Limits() {
    core::TaskLimits limits;
    limits.queue_name_reservation = absl::Hours(1);
    return limits;
  }

  Plan Apply(std::string_view text) {
    const StatusOr<Config> config = ParseConfig(text, "q.yaml");
    EXPECT_TRUE(config.ok()) << config.status();
    if (!config.ok()) return {};
    EXPECT_EQ(CheckQueues(*config, Limits()), Status());
    Plan plan = file_.Apply(*config);
    EXPECT_THAT(fixture::RefusalsOf(plan), IsEmpty());
    return plan;
  }
  engine::Reply Send(engine::Command command) { return file_.Send(std::move(command)); }
  core::Queue Stored(std::string_view id) { return file_.Stored(Named(id)); }
  /// Applies a queue with these lines.
  core::Queue Mail(std::string_view lines) {
    Apply(fmt::format("queue:\n- name: mail\n  {}\n", lines));
    return Stored("mail");
  }

  fixture::AppliedFile file_{Limits()};
};

TEST_F(QueueYamlTest, EveryKeyHasItsMeaningInAppEngine) {
  EXPECT_EQ(QueueSummary(Apply(kEveryKey)), "2 created, 0 updated, 0 unchanged");
  const core::QueueConfig mail = Stored("mail").config;
  EXPECT_EQ(mail.rate, (core::RateLimits{1.5, 40, 10}));
  EXPECT_EQ(mail.retry, (core::RetryConfig{8, absl::Hours(36), absl::Milliseconds(500),
                                           absl::Seconds(200), 0}));
  EXPECT_EQ(mail.targets.app_engine().service, "worker");
  EXPECT_EQ(mail.targets.app_engine().version, "v2");
  EXPECT_TRUE(absl::IsNotFound(Send(engine::GetQueue{Named("leased")}).status()));
  EXPECT_THAT(ChangesOf(Apply(kEveryKey)), IsEmpty());
}

TEST_F(QueueYamlTest, WhatHasNoEffectGetsOneWarning) {
  EXPECT_THAT(NotesOf(kEveryKey),
              ElementsAre(StartsWith("q.yaml:1:1: application has no effect"),
                          StartsWith("q.yaml:2:1: total_storage_limit has no effect"),
                          StartsWith("q.yaml:10:3: acl has no effect"),
                          StartsWith("q.yaml:18:3: the pull queue leased is not created")));
  EXPECT_THAT(
      NotesOf("queues: [{name: q, acl: [], stats: {}}]\nresume_paused_queues: no\n"),
      ElementsAre(HasSubstr("acl has no effect"), HasSubstr("resume_paused_queues has no effect")));
  EXPECT_THAT(NotesOf("queue: [{name: q, rate: 1/s}]\nresume_paused_queues: no\n"), IsEmpty());
}

TEST_F(QueueYamlTest, OmittedKeysReturnToTheDefaultsOfAppEngine) {
  for (const std::string_view omitted :
       {"", "bucket_size: 0\n  max_concurrent_requests: 0",
        "target:\n  retry_parameters:", "retry_parameters:\n    task_retry_limit:"}) {
    Apply(kEveryKey);
    const core::QueueConfig mail = Mail(fmt::format("rate: 100/s\n  {}", omitted)).config;
    EXPECT_EQ(mail.rate, (core::RateLimits{100, 5, 1000})) << omitted;
    EXPECT_EQ(mail.retry, (core::RetryConfig{-1, absl::ZeroDuration(), absl::Milliseconds(100),
                                             absl::Hours(1), 16}));
    EXPECT_TRUE(mail.targets.app_engine().names_nothing());
    EXPECT_EQ(mail.task_ttl, absl::Hours(24 * 3650));
    EXPECT_EQ(mail.tombstone_ttl, absl::Hours(24 * 9));
  }
}

TEST_F(QueueYamlTest, DefaultsFitTheDeclaredValuesAndTheLimits) {
  const auto retry = [this](std::string_view pair) {
    return Mail(fmt::format("rate: 1/s\n  retry_parameters: {{{}}}", pair)).config.retry;
  };
  EXPECT_EQ(retry("min_backoff_seconds: 7200").max_backoff, absl::Hours(2));
  EXPECT_EQ(retry("max_backoff_seconds: 0.01").min_backoff, absl::Milliseconds(10));
  EXPECT_EQ(retry("task_retry_limit: 0").max_attempts, 1);
  EXPECT_EQ(retry("task_age_limit: 2.5s").max_retry_duration, absl::Seconds(2));
  EXPECT_EQ(retry("task_age_limit: 9999d").max_retry_duration, absl::Hours(24 * 3650));

  const core::QueuePatch limited =
      ParseConfig("queue:\nlimits: {dispatches_per_second_max: 2, concurrent_dispatches_max: 3}\n",
                  "q.yaml")
          .value()
          .queues.at(0)
          .settings;
  EXPECT_EQ(limited.max_dispatches_per_second, 2);
  EXPECT_EQ(limited.max_concurrent_dispatches, 3);
}

TEST_F(QueueYamlTest, RatesHaveEveryUnit) {
  const std::pair<std::string_view, double> rates[] = {
      {"500/s", 500}, {"5./s", 5}, {"0.5/m", 0.5 / 60}, {"1/h", 1.0 / 3600}, {"1/d", 1.0 / 86400}};
  for (const auto& [text, rate] : rates) {
    EXPECT_EQ(Mail(fmt::format("rate: {}", text)).config.rate.max_dispatches_per_second, rate);
  }
}

TEST_F(QueueYamlTest, ARateOfZeroPausesUntilItIsEdited) {
  for (const std::string_view zero : {"rate: 0/s", "rate: 0", "rate: 0.0/d"}) {
    EXPECT_EQ(Mail("rate: 1/s").state, core::QueueState::kRunning);
    EXPECT_EQ(Mail(zero).state, core::QueueState::kPaused) << zero;
    EXPECT_EQ(Stored("mail").config.rate.max_dispatches_per_second, 1);
  }
}

TEST_F(QueueYamlTest, APauseByHandEndsOnlyOnRequest) {
  Mail("rate: 1/s");
  ASSERT_TRUE(Send(engine::PauseQueue{Named("mail")}).ok());
  EXPECT_EQ(Mail("rate: 2/s").state, core::QueueState::kPaused);
  EXPECT_EQ(Mail("rate: 2/s\nresume_paused_queues: False").state, core::QueueState::kPaused);
  constexpr std::string_view kResuming =
      "queue: [{name: mail, rate: 2/s}]\nresume_paused_queues: true";
  EXPECT_THAT(ChangesOf(Apply(kResuming)), ElementsAre("state PAUSED -> RUNNING"));
  ASSERT_TRUE(Send(engine::PauseQueue{Named("mail")}).ok());
  EXPECT_THAT(ChangesOf(Apply(kResuming)), IsEmpty());
  EXPECT_THAT(ChangesOf(file_.Apply(ParseConfig(kResuming, "q.yaml").value(), /*is_reload=*/true)),
              ElementsAre("state PAUSED -> RUNNING"));
}

TEST_F(QueueYamlTest, TheQueueDefaultIsCreatedButChangedOnlyIfItIsDeclared) {
  Apply("queue:\n");
  EXPECT_EQ(Stored("default").config.rate, (core::RateLimits{5, 5, 1000}));
  EXPECT_EQ(QueueSummary(Apply("queue: [{name: default, rate: 1/s}]")),
            "0 created, 1 updated, 0 unchanged");
  EXPECT_THAT(ChangesOf(Apply("queue:\n")), IsEmpty());
  ASSERT_TRUE(Send(engine::DeleteQueue{Named("default")}).ok());
  EXPECT_THAT(ChangesOf(Apply("queue:\n")), IsEmpty()) << "a reserved name does not stop the start";
}

TEST_F(QueueYamlTest, AFlagMayDeclareTheQueueDefault) {
  Config config = ParseConfig("queue:\n", "q.yaml").value();
  ServerOptions options;
  options.queues = {"default:9/s"};
  ASSERT_EQ(AddShortDeclarations(options, &config.queues, &config.messaging), Status());
  ASSERT_EQ(config.queues.size(), 1u);
  EXPECT_EQ(config.queues[0].settings.max_dispatches_per_second, 9);
}

TEST_F(QueueYamlTest, AMissingRateIsRefusedOnlyInStrictMode) {
  EXPECT_EQ(Mail("").config.rate.max_dispatches_per_second, 5);
  EXPECT_THAT(NotesOf("queue: [{name: a}, {name: b}]"),
              ElementsAre("q.yaml:1:9: queue[0].rate: required for a push queue"));
  EXPECT_EQ(ErrorsOf("queue: [{name: a}]\nstrict: true\n"),
            "q.yaml:1:9: queue[0].rate: required for a push queue");
}

TEST_F(QueueYamlTest, AnErrorIsReportedOnceWithItsPosition) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"{name: my_queue, rate: 1/s}", "q.yaml:3:10: queue[0].name: resource name"},
      {"{nme: q, rate: 1/s}", "q.yaml:3:4: nme: unknown key; did you mean name?"},
      {"{rate: 1/s}", "q.yaml:3:3: queue[0].name: required"},
      {"{name: q, rate: 5/w}", "q.yaml:3:19: queue[0].rate: \"5/w\" is not a rate"},
      {"{name: q, mode: poll}", "q.yaml:3:19: queue[0].mode: \"poll\""},
      {"{name: q, bucketsize: 1}", "q.yaml:3:13: bucketsize: unknown key; did you mean bucket_"},
      {"{name: q, max_doublings: 1}",
       "q.yaml:3:13: max_doublings: unknown key; did you mean retry_parameters.max_doublings?"},
      {"{name: q, rate: 1/s}\nresume_paused_queues: maybe", "q.yaml:4:23: resume_paused_queues"},
      {"{name: q, mode: pull}\nqueues: [{name: q}]", "q.yaml:4:10: queues[0].name: projects/"},
  };
  for (const auto& [entry, error] : cases) {
    EXPECT_THAT(ErrorsOf(fmt::format("strict: true\nqueue:\n- {}\n", entry)),
                AllOf(StartsWith(std::string(error)), Not(HasSubstr("\n"))));
  }
}

TEST_F(QueueYamlTest, ABucketAboveTheLimitIsRefusedBeforeTheStart) {
  const Config config =
      ParseConfig("queue:\n- {name: q, rate: 1/s, bucket_size: 501}", "q.yaml").value();
  EXPECT_THAT(std::string(Message(CheckQueues(config, Limits()))),
              AllOf(StartsWith("q.yaml:2:37: "), HasSubstr("500")));
  EXPECT_EQ(Mail("rate: 1/s\n  bucket_size: 500").config.rate.max_burst_size, 500);
}

TEST_F(QueueYamlTest, FilesAsEditorsSaveThemDeclareTheSame) {
  const std::string clean(kEveryKey);
  const auto with = [&](const char* from, const char* to) {
    return absl::StrReplaceAll(clean, {{from, to}});
  };
  Apply(clean);
  for (const std::string& text :
       {"\xef\xbb\xbf" + clean, with("\n", "\r\n"), with("\n", "\r"), with("\n", "  \n"),
        with("\n", "\t\n"), with("\n", "\n\n"), with("\n", " # note\n"), with(": ", ":\t"),
        with("pull", "PULL"), with("90/m", "'90/m'"), with("40", "\"40\""),
        "---\n" + clean + "...\n", clean + "---\n"}) {
    EXPECT_EQ(QueueSummary(Apply(*TextFileToUtf8(text))), "0 created, 0 updated, 2 unchanged")
        << text;
  }
}

TEST(OtherFiles, EachGetsOneSentence) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"service: web\nruntime: python312\nentrypoint: main\n", "app.yaml"},
      {"dispatch:\n- url: '*/jobs/*'\n  service: worker\n", "dispatch.yaml"},
      {"indexes:\n- kind: Order\n", "index.yaml"},
      {"\xef\xbb\xbf<?xml version=\"1.0\"?>\n<queue-entries>\n</queue-entries>\n", "not queue.xml"},
      {"\n<cronentries/>", "not cron.xml"},
      {"<appengine-web-app/>", "must be YAML"},
  };
  for (const auto& [text, advice] : cases) {
    EXPECT_THAT(ErrorsOf(*TextFileToUtf8(text)),
                AllOf(StartsWith("q.yaml:"), HasSubstr(std::string(advice)), Not(HasSubstr("\n"))));
  }
  EXPECT_EQ(ErrorsOf("dispatch: {throttle: false}\n"), "");
  EXPECT_THAT(ErrorsOf("dispatch:\n- throttle: false\n"), HasSubstr("dispatch must be a map"));
}

}  // namespace
}  // namespace sluice::config::queue_yaml_test
