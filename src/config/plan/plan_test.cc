// SPDX-License-Identifier: Apache-2.0
// Single cases of the plan. server/declared_histories_test.cc checks its rule in random histories.
#include "config/plan/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>

#include "config/plan/plan_text.h"
#include "config/testing/applied_file.h"
#include "engine/testing/fake_engine.h"

namespace sluice::config::plan_test {
namespace {

using fixture::ChangesOf;
using fixture::NamesOf;
using fixture::RefusalsOf;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using enum PlanStep::Action;

constexpr char kJobPrefix[] = "projects/local/locations/local/jobs/";

class PlanTest : public ::testing::Test {
 protected:
  static QueueName Q() { return {{"local", "local"}, "q"}; }
  static std::string JobList(std::string_view id, std::string_view more = "") {
    return fmt::format(
        "jobs: [{{name: {}, schedule: '0 3 * * *', http_target: {{uri: 'http://a.example/'}}, "
        "{}}}]",
        id, more);
  }

  Plan Apply(std::string_view text, bool is_reload = false) {
    return file_.Apply(ParseConfig(text, "f.yaml").value(), is_reload);
  }
  Plan ApplyQueue(std::string_view keys) {
    return Apply(fmt::format("queues: [{{name: q, {}}}]", keys));
  }
  Plan ApplySubscription(std::string_view keys) {
    return Apply(fmt::format(
        "topics: [{{name: top}}]\nsubscriptions: [{{name: sub, topic: top, {}}}]", keys));
  }
  core::QueueConfig Stored() { return file_.Stored(Q()).config; }
  void UpdateByHand(core::QueuePatch patch) {
    ASSERT_TRUE(file_.Send(engine::UpdateQueue{Q(), std::move(patch)}).ok());
  }
  std::vector<core::Job> Jobs() {
    return std::get<std::vector<core::Job>>(
        file_.Send(engine::JobCommand(engine::ListJobs{})).value());
  }
  void RescheduleByHand() {
    const core::Job job = Jobs().at(0);
    auto changed = std::make_shared<core::JobDefinition>(*job.definition);
    changed->settings.schedule = "0 4 * * *";
    ASSERT_TRUE(
        file_.Send(engine::JobCommand(engine::UpdateJob{job.name, job.definition, changed})).ok());
  }

  fixture::AppliedFile file_;
};

TEST_F(PlanTest, AMissingQueueIsCreatedAndPausedAsDeclared) {
  EXPECT_EQ(QueueSummary(ApplyQueue("state: PAUSED, rate: 10/s")),
            "1 created, 0 updated, 0 unchanged");
  EXPECT_EQ(Stored().rate.max_dispatches_per_second, 10);
  EXPECT_EQ(file_.Stored(Q()).state, core::QueueState::kPaused);
  EXPECT_EQ(QueueSummary(ApplyQueue("state: PAUSED, rate: 600/m")),
            "0 created, 0 updated, 1 unchanged");
}

// The engine interprets some zeros as defaults.
TEST_F(PlanTest, DeclaredZerosAndTargetsAreAppliedOnce) {
  constexpr std::string_view kKeys =
      "retry_config: {max_attempts: 0, min_backoff: 0s, max_retry_duration: 0s, max_doublings: 0}, "
      "log_sampling_ratio: 0, http_target: {uri_override: {host: shop.example}}, target: worker";
  ApplyQueue(kKeys);
  EXPECT_EQ(Stored().retry.max_attempts, 1);
  EXPECT_EQ(Stored().retry.max_doublings, 0);
  EXPECT_EQ(Stored().targets.http().uri.host, "shop.example");
  EXPECT_EQ(Stored().targets.app_engine().service, "worker");
  file_.record = {};
  EXPECT_THAT(ChangesOf(ApplyQueue(kKeys)), IsEmpty());
}

TEST_F(PlanTest, ABurstFollowsTheRateUnlessSomeoneHasChosenIt) {
  ApplyQueue("rate_limits: {max_dispatches_per_second: 100}");
  ApplyQueue("rate_limits: {max_dispatches_per_second: 200}");
  EXPECT_EQ(Stored().rate.max_burst_size, 40);
  UpdateByHand({.max_burst_size = 7});
  ApplyQueue("rate_limits: {max_dispatches_per_second: 300}");
  EXPECT_EQ(Stored().rate, (core::RateLimits{300, 7, 1000}));
  for (const int rate : {10, 200}) {
    ApplyQueue(
        fmt::format("rate_limits: {{max_dispatches_per_second: {}, max_burst_size: 3}}", rate));
    EXPECT_EQ(Stored().rate.max_burst_size, 3);
  }
}

TEST_F(PlanTest, TheTextNamesChangesDifferencesAndRefusalsButNoSecret) {
  const auto text = [](std::string_view secret, std::string_view backoff, std::string_view more) {
    return fmt::format(
        "queues:\n- {{name: q, retry_config: {{min_backoff: {}}}}}\n"
        "- {{name: r, rate: 5/s, http_target: {{header_overrides: [{{header: {{key: X-Key, value: "
        "{}}}}}]}}}}\n{}",
        backoff, secret, more);
  };
  Apply(text("one-secret", "1s", "topics: [{name: old}]"));
  UpdateByHand({.max_backoff = absl::Seconds(10)});
  ASSERT_TRUE(file_.Send(engine::PauseQueue{{{"local", "local"}, "r"}}).ok());
  const Plan plan = Apply(text("two-secret", "1m", "topics: [{name: new}]"));
  EXPECT_EQ(PlanText(plan), R"(! refuse  projects/local/locations/local/queues/q
    retry_config.min_backoff 1m must not exceed retry_config.max_backoff 10s
~ change  projects/local/locations/local/queues/r
    http_target.headers.x-key (hidden) (changed)
    stays: state PAUSED (default: RUNNING)
+ create  projects/local/topics/new
? keep    projects/local/topics/old
    it has left the file, and stays until you delete it
plan: 1 to create, 1 to change, 0 to rename, 0 to delete, 1 refused
)");
  EXPECT_THAT(
      RefusalsOf(plan),
      ElementsAre("f.yaml:2:3: queue projects/local/locations/local/queues/q: "
                  "retry_config.min_backoff 1m must not exceed retry_config.max_backoff 10s"));
  EXPECT_EQ(QueueSummary(plan), "0 created, 1 updated, 0 unchanged, 1 failed");
}

TEST_F(PlanTest, ACredentialFromElsewhereGoesToNoOtherHost) {
  ApplyQueue("http_target: {uri_override: {host: a.example}}");
  core::TargetPatch key;
  key.headers = {{{"Authorization", "Bearer secret"}}};
  UpdateByHand({.targets = std::make_shared<const core::TargetPatch>(key)});
  EXPECT_THAT(RefusalsOf(ApplyQueue("http_target: {uri_override: {host: b.example}}")),
              ElementsAre(AllOf(HasSubstr("header Authorization"), Not(HasSubstr("secret")))));
  EXPECT_EQ(RefusalsOf(ApplyQueue("http_target: {uri_override: {host: a.example, "
                                  "uri_override_enforce_mode: IF_NOT_EXISTS}}"))
                .size(),
            1u);
  EXPECT_EQ(Stored().targets.http().uri.host, "a.example");
}

TEST_F(PlanTest, ACredentialFromElsewhereGetsNoFirstHostAndNoPlainText) {
  ApplyQueue("");
  core::TargetPatch key;
  key.headers = {{{"Authorization", "Bearer secret"}}};
  UpdateByHand({.targets = std::make_shared<const core::TargetPatch>(key)});
  for (const std::string_view part : {"host: a.example", "port: 81", "scheme: HTTP"})
    EXPECT_EQ(
        RefusalsOf(ApplyQueue(fmt::format("http_target: {{uri_override: {{{}}}}}", part))).size(),
        1u);
  EXPECT_THAT(RefusalsOf(ApplyQueue("http_target: {uri_override: {scheme: HTTPS}}")), IsEmpty());
}

TEST_F(PlanTest, ATokenFromElsewhereEndsWithItsPushAndGoesToNoOtherHost) {
  const auto pushing_to = [this](std::string_view host) {
    return ApplySubscription(fmt::format("pushConfig: {{pushEndpoint: 'https://{}/'}}", host));
  };
  pushing_to("a.example");
  const auto add_token = [](core::SubscriptionConfig config) {
    config.push->has_token = true;
    config.push->service_account_email = "ann@a.example";
    return StatusOr<core::SubscriptionConfig>(config);
  };
  ASSERT_EQ(
      file_.Send(engine::MessageCommand(engine::UpdateSubscription{{"local", "sub"}, add_token}))
          .status(),
      Status());
  EXPECT_THAT(RefusalsOf(pushing_to("b.example")), ElementsAre(HasSubstr("another address")));
  EXPECT_THAT(RefusalsOf(pushing_to("a.example/v2")), IsEmpty());
  EXPECT_THAT(ChangesOf(ApplySubscription("")),
              ElementsAre(EndsWith("-> unset"), EndsWith("-> unset")));
}

TEST_F(PlanTest, APushThatWasEndedByHandReturnsWholeOrNotAtAll) {
  const auto declare = [this](std::string_view host, std::string_view account) {
    return ApplySubscription(
        fmt::format("pushConfig: {{pushEndpoint: 'https://{}/', oidcToken: {{serviceAccountEmail: "
                    "{}@a.example}}}}",
                    host, account));
  };
  declare("a.example", "ann");
  const auto end_push = [](core::SubscriptionConfig config) {
    config.push.reset();
    return StatusOr<core::SubscriptionConfig>(config);
  };
  ASSERT_EQ(
      file_.Send(engine::MessageCommand(engine::UpdateSubscription{{"local", "sub"}, end_push}))
          .status(),
      Status());
  EXPECT_EQ(NamesOf(declare("a.example", "bob"), kNone).size(), 2u);
  EXPECT_THAT(ChangesOf(declare("b.example", "bob")),
              ElementsAre(HasSubstr("bob@a.example"), HasSubstr("b.example")));
}

TEST_F(PlanTest, AnEntryThatLeavesIsReportedOnceAndUndoesNothingWhenItReturns) {
  ApplyQueue("task_ttl: 10d");
  UpdateByHand({.task_ttl = absl::Hours(24 * 99)});
  EXPECT_THAT(NamesOf(Apply(""), kLeave), ElementsAre(Q().ToString()));
  EXPECT_THAT(NamesOf(Apply(""), kLeave), IsEmpty());
  EXPECT_THAT(ChangesOf(ApplyQueue("task_ttl: 10d")), IsEmpty());
  EXPECT_THAT(NamesOf(Apply(""), kLeave), ElementsAre(Q().ToString()));
  ASSERT_TRUE(file_.Send(engine::DeleteQueue{Q()}).ok());
  Apply("");
  EXPECT_THAT(file_.record.entries, IsEmpty());
}

TEST_F(PlanTest, AnEntryThatReturnsResetsNothing) {
  Apply("queues: [{name: q, state: PAUSED}]\n" + JobList("j"));
  RescheduleByHand();
  Apply("");
  EXPECT_THAT(ChangesOf(Apply("queues: [{name: q}]\n" + JobList("j"))), IsEmpty());
}

TEST_F(PlanTest, TheLimitsOfRetriesAreJudgedTogether) {
  constexpr std::string_view kByTime = "retry_config: {max_attempts: -1, max_retry_duration: 2s}";
  constexpr std::string_view kUnlimited = "retry_config: {max_attempts: -1}";
  ApplyQueue(kByTime);
  EXPECT_THAT(ChangesOf(ApplyQueue("")), ElementsAre("max_attempts -1 -> 100"));
  ApplyQueue(kByTime);
  EXPECT_THAT(ChangesOf(ApplyQueue(kUnlimited)), ElementsAre("max_retry_duration 2s -> 0s"));
  ApplyQueue(kByTime);
  EXPECT_THAT(ChangesOf(ApplyQueue("retry_config: {max_retry_duration: 0s}")),
              ElementsAre("max_retry_duration 2s -> 0s"));
  ApplyQueue(kByTime);
  UpdateByHand({.max_attempts = 3});
  EXPECT_THAT(ChangesOf(ApplyQueue(kUnlimited)), IsEmpty());
}

TEST_F(PlanTest, AJobThatWasMovedToTheScheduleOfAnotherDoesNotTakeItsEntry) {
  const auto pair = [this](int number) {
    Apply(fmt::format(
        "jobs:\n- {{name: a{0}, schedule: '0 3 * * *', http_target: {{uri: "
        "'http://a.example/'}}}}\n"
        "- {{name: b{0}, schedule: '0 4 * * *', http_target: {{uri: 'http://a.example/'}}}}",
        number));
  };
  pair(1);
  RescheduleByHand();
  ASSERT_TRUE(file_.Send(engine::JobCommand(engine::SetJobPaused{Jobs().at(1).name, true})).ok());
  pair(2);
  ASSERT_EQ(Jobs().size(), 2u);
  EXPECT_EQ(Jobs()[0].definition->settings.schedule, "0 4 * * *");
  EXPECT_TRUE(Jobs()[1].progress.is_paused);
}

TEST_F(PlanTest, AnEntryPrefersARunningJobAndForgetsOneThatWasTakenOutOfTheList) {
  const std::string late =
      "- {name: b, schedule: '0 4 * * *', http_target: {uri: 'http://a.example/'}}\n";
  Apply("jobs:\n- {name: a, schedule: '0 3 * * *', http_target: {uri: 'http://a.example/'}}\n" +
        late);
  RescheduleByHand();
  ASSERT_TRUE(file_.Send(engine::JobCommand(engine::SetJobPaused{Jobs().at(1).name, true})).ok());
  EXPECT_THAT(
      PlanText(Apply(
          "jobs: [{name: c, schedule: '0 4 * * *', http_target: {uri: 'http://a.example/'}}]")),
      HasSubstr("jobs/a to c\n"));
  EXPECT_FALSE(file_.record.entries.contains(fmt::format("{}b", kJobPrefix)));
}

TEST_F(PlanTest, ADeletedLineEndsNoRetriesAndDiscardsNoMessages) {
  for (const std::string_view limit :
       {"max_attempts: -1", "max_attempts: 101", "max_retry_duration: 30d"}) {
    ApplyQueue(fmt::format("retry_config: {{{}}}", limit));
    EXPECT_THAT(ChangesOf(ApplyQueue("")), IsEmpty()) << limit;
  }
  ApplyQueue("retry_config: {max_attempts: 99}");
  EXPECT_THAT(ChangesOf(ApplyQueue("")), ElementsAre("max_attempts 99 -> 100"));
  ApplySubscription("retainAckedMessages: true");
  EXPECT_THAT(ChangesOf(ApplySubscription("")), IsEmpty());
}

TEST_F(PlanTest, AShardKeepsTheRecordOfAnEntryThatItDoesNotServeForNow) {
  ApplyQueue("rate: 5/s");
  UpdateByHand({.max_dispatches_per_second = 1});
  EXPECT_THAT(file_.Apply({.foreign_names = {Q().ToString()}}), IsEmpty());
  EXPECT_THAT(ChangesOf(ApplyQueue("rate: 5/s")), IsEmpty());
}

TEST_F(PlanTest, AJobBecomesTheEntryWithItsPresentScheduleRatherThanItsDeclaredOne) {
  Apply(JobList("old"));
  RescheduleByHand();
  Apply(
      "jobs:\n- {name: early, schedule: '0 3 * * *', http_target: {uri: 'http://a.example/'}}\n"
      "- {name: late, schedule: '0 4 * * *', http_target: {uri: 'http://a.example/'}}");
  ASSERT_EQ(Jobs().size(), 2u);
  EXPECT_EQ(Jobs()[0].definition->settings.schedule, "0 3 * * *");
  EXPECT_EQ(Jobs()[1].definition->settings.schedule, "0 4 * * *");
}

TEST_F(PlanTest, ACrashInTheMiddleOfARenameLeavesOneJobWhicheverFileFollows) {
  for (const std::string_view next : {"old", "new"}) {
    Apply(JobList("old"));
    // The record has the new entry, and both jobs exist.
    const core::Job old = Jobs().at(0);
    const std::string name = fmt::format("{}new", kJobPrefix);
    file_.record.entries[name] = InDoubt({}, file_.record.entries.at(old.name));
    ASSERT_TRUE(
        file_.Send(engine::JobCommand(engine::CreateJob{name, old.definition, false, true})).ok());
    Apply(JobList(next));
    ASSERT_EQ(Jobs().size(), 1u);
    EXPECT_EQ(Jobs()[0].name, fmt::format("{}{}", kJobPrefix, next));
  }
}

TEST_F(PlanTest, OnlyAReloadReappliesAndOnlyOnRequest) {
  constexpr std::string_view kFile = "queues: [{name: q, rate: 5/s}]\n";
  Apply(kFile);
  UpdateByHand({.max_dispatches_per_second = 1, .max_attempts = 3});
  EXPECT_THAT(ChangesOf(Apply(kFile, /*is_reload=*/true)), IsEmpty());
  const std::string reapplied = fmt::format("{}reapply: true", kFile);
  EXPECT_THAT(ChangesOf(Apply(reapplied)), IsEmpty());
  EXPECT_THAT(ChangesOf(Apply(reapplied, /*is_reload=*/true)),
              ElementsAre("max_dispatches_per_second 1 -> 5"));
}

TEST_F(PlanTest, ARenamedJobKeepsItsChangeThroughTheApiAndRunsOnce) {
  Apply(JobList("old"));
  RescheduleByHand();
  EXPECT_THAT(PlanText(Apply(JobList("new"))),
              HasSubstr(fmt::format("> rename  {}old to new\n", kJobPrefix)));
  ASSERT_EQ(Jobs().size(), 1u);
  EXPECT_EQ(Jobs()[0].name, fmt::format("{}new", kJobPrefix));
  EXPECT_EQ(Jobs()[0].definition->settings.schedule, "0 4 * * *");
}

TEST_F(PlanTest, AnEditToAnEmptyListDeletesTheLastJob) {
  Apply(JobList("j"));
  EXPECT_THAT(NamesOf(Apply("jobs: []"), kDelete), ElementsAre(fmt::format("{}j", kJobPrefix)));
  EXPECT_THAT(Jobs(), IsEmpty());
}

TEST_F(PlanTest, NoJobIsDeletedWithoutAListOrByAnUpgrade) {
  for (const std::string_view text : {"", "jobs:"}) {
    Apply(JobList("j"));
    EXPECT_THAT(NamesOf(Apply(text), kLeave), ElementsAre(fmt::format("{}j", kJobPrefix)));
  }
  Apply(JobList("j"));
  file_.record.entries.clear();  // as 0.11.0 leaves the record
  Apply("jobs: []");
  Apply("jobs: []");
  EXPECT_EQ(Jobs().size(), 1u);
}

TEST(DeclaredBytes, TextIsNotTakenForBase64) {
  const auto read = [](std::string_view value) {
    const StatusOr<Config> config = ParseConfig(
        fmt::format(
            "jobs:\n- name: j\n  schedule: 0 3 * * *\n  pubsub_target:\n    topic_name: top\n"
            "    data: {}\n",
            value),
        "f.yaml");
    return config.ok() ? config->jobs.list.at(0).definition.message()->data
                       : std::string(Message(config.status()));
  };
  EXPECT_EQ(read("ZnVsbA=="), "full");
  EXPECT_EQ(read("|\n      ZnVs\n      bA=="), "full");
  EXPECT_EQ(read("Pz8_"), "???");
  EXPECT_EQ(read("!!binary full"), "\x7e\xe9\x65");
  EXPECT_THAT(read("full"),
              AllOf(HasSubstr("f.yaml:6:11"), HasSubstr("write ZnVsbA=="), HasSubstr("!!binary")));
  for (const std::string_view word : {"all", "cleanup", "'{\"a\": 1}'", "!!binary x", "AAAA"})
    EXPECT_THAT(read(word), HasSubstr("must be in base64"));
}

TEST(EngineCall, ACallEndsAtItsDeadlineWithoutAReply) {
  engine::testing::FakeEngine engine;
  engine.is_silent = true;
  const engine::Reply reply =
      Call(engine, engine::GetQueue{{{"p", "l"}, "q"}}, absl::Milliseconds(1));
  EXPECT_TRUE(absl::IsDeadlineExceeded(reply.status()));
}

}  // namespace
}  // namespace sluice::config::plan_test
