// SPDX-License-Identifier: Apache-2.0
#include "config/queue_apply.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/engine_call.h"
#include "engine/testing/fake_engine.h"
#include "front/tasks/testing/machine_engine.h"

namespace sluice::config {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr std::string_view kDeclaredQueue = "projects/p/locations/l/queues/q";

Config Declared(std::string_view settings) {
  const std::string text = fmt::format("queues:\n  - name: {}\n{}", kDeclaredQueue, settings);
  return ParseConfig(text, "f.yaml").value();
}

TEST(QueueApply, AMissingQueueIsCreatedAndPausedAsDeclared) {
  engine::testing::FakeEngine engine;
  const ApplyReport report = ApplyQueues(
      Declared("    state: PAUSED\n    rate_limits: {max_dispatches_per_second: 10}\n"), engine);
  ASSERT_EQ(report.changes.size(), 1u);
  EXPECT_EQ(report.changes[0].kind, QueueChange::Kind::kCreated);
  EXPECT_THAT(engine.TakeSubmitted(), ElementsAre("GetQueue", "CreateQueue", "PauseQueue"));
  const core::Queue& queue = engine.queues.begin()->second;
  EXPECT_EQ(queue.config.rate.max_dispatches_per_second, 10);
  EXPECT_EQ(queue.state, core::QueueState::kPaused);
}

TEST(QueueApply, ApplyingTwiceChangesNothing) {
  engine::testing::FakeEngine engine;
  const Config config = Declared("    state: PAUSED\n    retry_config: {max_attempts: 3}\n");
  ApplyQueues(config, engine);
  engine.TakeSubmitted();
  const ApplyReport report = ApplyQueues(config, engine);
  EXPECT_THAT(report.changes, IsEmpty());
  EXPECT_EQ(report.unchanged, 1u);
  EXPECT_THAT(engine.TakeSubmitted(), ElementsAre("GetQueue"));
}

// With the real state machine, which interprets some zeros as defaults.
TEST(QueueApply, DeclaredZerosAndTargetsAreAppliedOnce) {
  front::testing::MachineEngine engine;
  const Config config = Declared(
      "    retry_config: {max_attempts: 0, min_backoff: 0s, max_retry_duration: 0s, "
      "max_doublings: 0}\n"
      "    log_sampling_ratio: 0\n"
      "    http_target: {uri_override: {host: shop.example}}\n"
      "    target: worker\n");
  const auto stored = [&engine] {
    const engine::Reply reply =
        Call(engine, engine::GetQueue{QueueName::Parse(kDeclaredQueue).value()}, absl::Seconds(5));
    return std::get<core::Queue>(*reply).config;
  };
  ApplyQueues(config, engine);
  EXPECT_EQ(stored().retry.max_attempts, 1);
  EXPECT_EQ(stored().retry.max_doublings, 0);
  EXPECT_EQ(stored().targets.http().uri.host, "shop.example");
  EXPECT_THAT(ApplyQueues(config, engine).changes, IsEmpty());
  const ApplyReport report = ApplyQueues(Declared("    http_target: {}\n"), engine);
  ASSERT_EQ(report.changes.size(), 1u);
  EXPECT_THAT(report.changes[0].details, ElementsAre("http_target.host shop.example -> unset"));
  EXPECT_EQ(stored().targets.app_engine().service, "worker");
}

TEST(QueueApply, OnlyDifferencesAreUpdatedAndReported) {
  engine::testing::FakeEngine engine;
  ApplyQueues(Declared("    retry_config: {max_attempts: 3, max_backoff: 10s}\n"), engine);
  const ApplyReport report = ApplyQueues(
      Declared("    retry_config: {max_attempts: 5, max_backoff: 10s}\n    state: PAUSED\n"),
      engine);
  ASSERT_EQ(report.changes.size(), 1u);
  EXPECT_EQ(report.changes[0].kind, QueueChange::Kind::kUpdated);
  EXPECT_THAT(report.changes[0].details,
              ElementsAre("max_attempts 3 -> 5", "state RUNNING -> PAUSED"));
  EXPECT_EQ(Summary(report), "0 created, 1 updated, 0 unchanged");
}

TEST(QueueApply, UndeclaredSettingsAndStatesAreUnchanged) {
  engine::testing::FakeEngine engine;
  ApplyQueues(Declared("    state: PAUSED\n    retry_config: {max_attempts: 3}\n"), engine);
  EXPECT_THAT(ApplyQueues(Declared(""), engine).changes, IsEmpty());
  EXPECT_EQ(engine.queues.begin()->second.state, core::QueueState::kPaused);
  EXPECT_EQ(engine.queues.begin()->second.config.retry.max_attempts, 3);
}

TEST(QueueApply, ADeclaredBurstIsKeptWhenTheRateChanges) {
  front::testing::MachineEngine engine;
  for (const int rate : {10, 200}) {
    ApplyQueues(
        Declared(fmt::format(
            "    rate_limits: {{max_dispatches_per_second: {}, max_burst_size: 3}}\n", rate)),
        engine);
    const engine::Reply reply =
        Call(engine, engine::GetQueue{QueueName::Parse(kDeclaredQueue).value()}, absl::Seconds(5));
    EXPECT_EQ(std::get<core::Queue>(*reply).config.rate.max_dispatches_per_second, rate);
    EXPECT_EQ(std::get<core::Queue>(*reply).config.rate.max_burst_size, 3);
  }
}

TEST(QueueApply, OneQueueThatCannotBeAppliedDoesNotStopTheOthers) {
  engine::testing::FakeEngine engine;
  const std::string text =
      fmt::format("queues:\n  - name: {}\n    retry_config: {{max_attempts: 5}}\n  - name: {}2\n",
                  kDeclaredQueue, kDeclaredQueue);
  engine.queues[QueueName::Parse(kDeclaredQueue).value()] = {};
  engine.update_status = InvalidArgument("refused");
  const ApplyReport report = ApplyQueues(ParseConfig(text, "f.yaml").value(), engine);
  ASSERT_EQ(report.failures.size(), 1u);
  EXPECT_EQ(report.failures[0], fmt::format("f.yaml:2:5: queue {}: refused", kDeclaredQueue));
  EXPECT_EQ(report.changes.size(), 1u);
  EXPECT_THAT(Summary(report), HasSubstr("1 failed"));
}

TEST(EngineCall, ACallEndsAtItsDeadlineWithoutAReply) {
  engine::testing::FakeEngine engine;
  engine.is_silent = true;
  const engine::Reply reply = Call(
      engine, engine::GetQueue{QueueName::Parse(kDeclaredQueue).value()}, absl::Milliseconds(1));
  EXPECT_TRUE(absl::IsDeadlineExceeded(reply.status()));
}

}  // namespace
}  // namespace sluice::config
