// SPDX-License-Identifier: Apache-2.0
#include "server/memory_engine.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "config/engine_call.h"
#include "core/messages/batch.h"
#include "env/virtual_clock.h"

namespace sluice::server::memory_engine_test {
namespace {

template <typename T>
bool Arrives(const std::future<T>& future) {
  return future.wait_for(std::chrono::seconds(60)) == std::future_status::ready;
}

/// Keeps the first attempt in flight.
class HangingDispatcher final : public engine::Dispatcher {
 public:
  void Cancel(const QueueName& /*queue*/) override {}
  void Start(core::StartAttempt /*attempt*/, Finished finished) override {
    first.set_value(std::move(finished));
  }
  std::promise<Finished> first;
};

class EndSink final : public engine::StreamSink {
 public:
  void OnMessages(core::PulledMessages /*messages*/) override {}
  void OnProperties(core::DeliveryProperties /*properties*/) override {}
  void OnEnd(Status status) override { ends.push_back(std::move(status)); }
  std::vector<Status> ends;
};

class MemoryEngineTest : public ::testing::Test {
 protected:
  MemoryEngineTest() {
    engine::Options options;
    options.is_time_virtual = true;
    options.inbox_commands_max = kInboxCommands;
    options.limits.queue_name_reservation = absl::Hours(72);
    engine::Engine::Dependencies dependencies;
    dependencies.clock = &clock_;
    dependencies.dispatcher = &dispatcher_;
    dependencies.random_seed = 5;
    engine_ = MemoryEngine::Create(options, std::move(dependencies), nullptr).value();
    Declare(*engine_);
  }

  static engine::Reply CallOn(engine::Engine& target, engine::Command command) {
    return config::Call(target, std::move(command), absl::Seconds(60));
  }
  engine::Reply Call(engine::Command command) { return CallOn(*engine_, std::move(command)); }
  template <typename T>
  T Get(engine::MessageCommand command) {
    return std::get<T>(std::get<engine::MessageResult>(Call(std::move(command)).value()));
  }
  std::future<Status> Begin(engine::Command command) {
    std::promise<Status> status;
    std::future<Status> future = status.get_future();
    engine_->Submit(std::move(command),
                    [kept = std::move(status)](const engine::Reply& reply) mutable {
                      kept.set_value(reply.status());
                    });
    return future;
  }

  void Declare(engine::Engine& target) {
    EXPECT_TRUE(CallOn(target, engine::CreateQueue{queue_, {}}).ok());
    EXPECT_TRUE(CallOn(target, engine::MessageCommand(engine::CreateTopic{topic_, {}})).ok());
    const engine::CreateSubscription create{subscription_, topic_, {}};
    EXPECT_TRUE(CallOn(target, engine::MessageCommand(create)).ok());
  }
  void Reset() {
    ASSERT_TRUE(engine_->Reset([this](engine::Engine& empty) { Declare(empty); }).ok());
  }

  core::AckId PublishAndPull() {
    core::MessageWriter writer;
    writer.Begin("");
    writer.End("data");
    Get<core::Published>(engine::Publish{topic_, writer.Take(), {}});
    const auto pulled = Get<core::PulledMessages>(engine::Pull{subscription_, 1, {}});
    return {pulled.subscription, pulled.messages.at(0).token};
  }
  core::ReceiverId OpenStream(std::shared_ptr<EndSink> sink) {
    engine::OpenStream open{subscription_, {}, std::move(sink)};
    open.request.lease = absl::Seconds(10);
    return Get<core::StreamOpened>(std::move(open)).stream;
  }
  core::SubscriptionStats Stats() {
    return Get<std::vector<core::SubscriptionStats>>(engine::CollectMessageStats{}).at(0);
  }

  static constexpr std::size_t kInboxCommands = 8;
  const QueueName queue_{{"p", "l"}, "q"};
  const TopicName topic_{"p", "topic"};
  const SubscriptionName subscription_{"p", "sub"};
  env::VirtualClock clock_{absl::FromUnixSeconds(2'000'000'000)};
  HangingDispatcher dispatcher_;
  std::unique_ptr<MemoryEngine> engine_;
};

TEST_F(MemoryEngineTest, AResetFreesAReservedNameAndKeepsTimeAndCounts) {
  PublishAndPull();
  ASSERT_TRUE(Call(engine::DeleteQueue{queue_}).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(Call(engine::CreateQueue{queue_, {}}).status()));
  clock_.Advance(absl::Hours(5));
  Reset();
  EXPECT_TRUE(Call(engine::GetQueue{queue_}).ok());
  EXPECT_EQ(Stats().backlog, 0U);
  EXPECT_EQ(engine_->now(), clock_.Now());
  EXPECT_EQ(engine_->Metrics().messages.published, 1U);
}

TEST_F(MemoryEngineTest, AnOldAcknowledgementIdSettlesNoNewMessage) {
  const core::AckId old = PublishAndPull();
  const std::uint64_t key = engine_->identity_key();
  Reset();
  const core::AckId current = PublishAndPull();
  EXPECT_EQ(engine_->identity_key(), key);
  Get<core::AckReport>(engine::Acknowledge{subscription_, {old}});
  EXPECT_EQ(Stats().backlog, 1U);
  Get<core::AckReport>(engine::Acknowledge{subscription_, {current}});
  EXPECT_EQ(Stats().backlog, 0U);
}

TEST_F(MemoryEngineTest, OpenStreamsAndPullsEndAndAnOldStreamClosesNoNewOne) {
  const auto open = std::make_shared<EndSink>();
  const auto closed = std::make_shared<EndSink>();
  const core::ReceiverId old = OpenStream(open);
  Get<std::monostate>(engine::CloseStream{OpenStream(closed)});
  auto pull = Begin(engine::MessageCommand(engine::Pull{subscription_, 1, absl::Hours(1)}));
  Reset();
  const Status ended = Unavailable("the server was reset");
  EXPECT_EQ(open->ends, std::vector<Status>{ended});
  EXPECT_TRUE(closed->ends.empty());
  ASSERT_TRUE(Arrives(pull));
  EXPECT_EQ(pull.get(), ended);

  const core::ReceiverId current = OpenStream(std::make_shared<EndSink>());
  Get<std::monostate>(engine::CloseStream{old});
  EXPECT_EQ(Stats().streams, 1U);
  Get<std::monostate>(engine::CloseStream{current});
  EXPECT_EQ(Stats().streams, 0U);
}

TEST_F(MemoryEngineTest, TheOutcomeOfAnOldAttemptIsIgnored) {
  engine::CreateTask create{queue_, {}};
  create.task.request.url = "http://127.0.0.1:9/";
  auto started = dispatcher_.first.get_future();
  ASSERT_TRUE(Call(create).ok());
  ASSERT_TRUE(Arrives(started));
  Reset();
  started.get()(core::AttemptOutcome());
  ASSERT_TRUE(Call(engine::GetQueue{queue_}).ok());
  engine_->Stop(absl::ZeroDuration());  // publishes the metrics
  EXPECT_EQ(engine_->Metrics().attempts_started, 1U);
  EXPECT_EQ(engine_->Metrics().attempts_failed, 0U);
  EXPECT_EQ(engine_->Metrics().in_flight, 0);
}

TEST_F(MemoryEngineTest, CommandsDuringAResetWaitForTheDeclarationsUpToALimit) {
  std::vector<std::future<Status>> calls;
  const Status status = engine_->Reset([&](engine::Engine& empty) {
    while (calls.size() <= kInboxCommands) calls.push_back(Begin(engine::GetQueue{queue_}));
    Declare(empty);
  });
  ASSERT_TRUE(status.ok());
  for (std::size_t i = 0; i < calls.size(); ++i) {
    ASSERT_TRUE(Arrives(calls[i]));
    EXPECT_EQ(calls[i].get().code(),
              i < kInboxCommands ? absl::StatusCode::kOk : absl::StatusCode::kUnavailable);
  }
  EXPECT_EQ(engine_->Load().commands_refused, 1U);
}

TEST_F(MemoryEngineTest, AStoppedEngineIsNotReset) {
  engine_->Stop(absl::ZeroDuration());
  EXPECT_TRUE(absl::IsUnavailable(engine_->Reset([](engine::Engine&) { FAIL(); })));
}

}  // namespace
}  // namespace sluice::server::memory_engine_test
