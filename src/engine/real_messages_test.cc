// SPDX-License-Identifier: Apache-2.0
// Tests messages through the engine with its threads, on real files and RocksDB: published messages
// are delivered, also after a restart, acknowledged ones are not, and the log keeps only messages
// that may still be needed.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "engine/testing/real_engine_testing.h"

namespace sluice::engine {
namespace {

const TopicName kTopic{"p", "topic"};
const TopicName kDead{"p", "dead"};
const SubscriptionName kSub{"p", "sub"};
const SubscriptionName kDeadSub{"p", "dead-sub"};

class RealMessages : public RealEngineFixture {
 protected:
  RealMessages() { options_.flush_interval = absl::Milliseconds(1); }

  template <typename T>
  static T Get(Reply reply) {
    EXPECT_TRUE(reply.ok()) << reply.status();
    if (!reply.ok()) return T{};
    auto* value = std::get_if<T>(&std::get<MessageResult>(*reply));
    EXPECT_NE(value, nullptr);
    return value == nullptr ? T{} : std::move(*value);
  }

  static Status StatusOf(Engine& engine, MessageCommand command) {
    return Call(engine, std::move(command)).status();
  }

  void Open(core::SubscriptionConfig config = {}) {
    engine_ = RealEngineFixture::Open(root_ + "/data");
    ASSERT_TRUE(StatusOf(*engine_, CreateTopic{kTopic, {}}).ok());
    ASSERT_TRUE(StatusOf(*engine_, CreateSubscription{kSub, kTopic, std::move(config)}).ok());
  }
  void Restart() {
    engine_.reset();
    engine_ = RealEngineFixture::Open(root_ + "/data");
  }

  core::Published Publish(const std::vector<std::string>& data, const std::string& key = "") {
    core::MessageWriter writer;
    for (const std::string& each : data) {
      writer.Begin(key);
      writer.Attribute("a", "1");
      writer.End(each);
    }
    return Get<core::Published>(Call(*engine_, engine::Publish{kTopic, writer.Take(), {}}));
  }

  core::PulledMessages Pull(std::size_t max, Duration wait = absl::ZeroDuration(),
                            const SubscriptionName& name = kSub) {
    return Get<core::PulledMessages>(Call(*engine_, engine::Pull{name, max, wait}));
  }
  static std::vector<core::AckId> Ids(const core::PulledMessages& pulled) {
    std::vector<core::AckId> ids;
    for (const auto& message : pulled.messages) ids.push_back({pulled.subscription, message.token});
    return ids;
  }
  static std::vector<std::string> Data(const core::PulledMessages& pulled) {
    std::vector<std::string> data;
    for (const auto& message : pulled.messages) data.emplace_back(message.view().data());
    return data;
  }
  core::AckReport Acknowledge(const core::PulledMessages& pulled) {
    return Get<core::AckReport>(Call(*engine_, engine::Acknowledge{kSub, Ids(pulled)}));
  }
  void Nack(const core::PulledMessages& pulled) {
    EXPECT_TRUE(
        StatusOf(*engine_, ModifyAckDeadlines{kSub, Ids(pulled), {absl::ZeroDuration()}}).ok());
  }

  std::unique_ptr<Engine> engine_;
};

using Strings = std::vector<std::string>;

TEST_F(RealMessages, AMessageIsPulledOnceAndDeletedWhenAcknowledged) {
  Open();
  EXPECT_EQ(Publish({"one", "two"}).first, 1u);
  const core::PulledMessages pulled = Pull(10);
  EXPECT_EQ(Data(pulled), (Strings{"one", "two"}));
  EXPECT_TRUE(Pull(10).messages.empty()) << "leased";
  EXPECT_EQ(Acknowledge(pulled).outcomes,
            (std::vector{core::AckOutcome::kDone, core::AckOutcome::kDone}));
  Restart();
  EXPECT_TRUE(Pull(10).messages.empty());
  EXPECT_EQ(Publish({"three"}).first, 3u);
  EXPECT_EQ(Data(Pull(10)), (Strings{"three"}));
}

TEST_F(RealMessages, AnAcknowledgementThatNobodyAwaitsSharesALaterSync) {
  options_.unawaited_frame_delay = absl::Hours(1);
  Open();
  Publish({"one"});
  const core::PulledMessages pulled = Pull(1);
  const std::uint64_t frames = engine_->Metrics().frames;
  std::atomic<bool> has_reply = false;
  engine_->Submit(MessageCommand(engine::Acknowledge{kSub, Ids(pulled), /*is_awaited=*/false}),
                  [&has_reply](Reply reply) { has_reply = reply.ok(); });
  while (engine_->Load().inbox_commands > 0) std::this_thread::yield();
  Publish({"two"});
  EXPECT_TRUE(has_reply);
  EXPECT_EQ(engine_->Metrics().frames, frames + 1);
  Restart();
  EXPECT_EQ(Data(Pull(10, absl::Seconds(30))), Strings{"two"});
}

TEST_F(RealMessages, AnAcknowledgementThatNobodyAwaitsIsSyncedWithoutOtherWork) {
  Open();
  Publish({"one"});
  EXPECT_TRUE(StatusOf(*engine_, engine::Acknowledge{kSub, Ids(Pull(1)), false}).ok());
}

TEST_F(RealMessages, UnacknowledgedMessagesAreRedeliveredAfterARestart) {
  Open();
  for (int i = 0; i < 20; ++i) Publish({fmt::format("{}", i)});
  const core::PulledMessages first = Pull(5);
  ASSERT_EQ(first.messages.size(), 5u);
  Acknowledge(first);
  EXPECT_EQ(Pull(5).messages.size(), 5u);
  Restart();  // no message is in memory now
  Strings rest;
  while (rest.size() < 15) {
    for (std::string& data : Data(Pull(100, absl::Seconds(30)))) rest.push_back(std::move(data));
  }
  Strings expected;
  for (int i = 5; i < 20; ++i) expected.push_back(fmt::format("{}", i));
  EXPECT_EQ(rest, expected);
}

// The clock as seen by a process that was suspended, or on a machine that slept.
class JumpingClock : public env::Clock {
 public:
  void Jump(Duration by) { ahead_us_ += ToMicros(by); }
  [[nodiscard]] Time Now() const override { return clock_.Now() + DurationFromMicros(ahead_us_); }
  [[nodiscard]] Duration RealTimeUntil(Time deadline) const override {
    return std::max(deadline - Now(), absl::ZeroDuration());
  }

 private:
  env::SystemClock clock_;
  std::atomic<std::int64_t> ahead_us_ = 0;
};

TEST_F(RealMessages, AnAcknowledgementCountsAfterTheServerWasSuspended) {
  JumpingClock clock;
  engine_clock_ = &clock;
  Open({.is_exactly_once = true});
  Publish({"one"});
  const core::PulledMessages pulled = Pull(1);
  EXPECT_EQ(pulled.messages.size(), 1u);
  clock.Jump(absl::Hours(1));
  EXPECT_EQ(Acknowledge(pulled).outcomes, std::vector{core::AckOutcome::kDone});
  engine_.reset();  // before its clock
}

TEST_F(RealMessages, AnOutOfOrderAcknowledgementSurvivesARestart) {
  Open({.is_ordered = true});
  Publish({"one", "two", "three"}, "key");
  core::PulledMessages first = Pull(3);
  ASSERT_EQ(first.messages.size(), 3u);
  core::PulledMessages later = first;
  first.messages.resize(1);
  later.messages.erase(later.messages.begin());
  const std::vector both{core::AckOutcome::kDone, core::AckOutcome::kDone};
  EXPECT_EQ(Acknowledge(later).outcomes, both);
  Restart();
  EXPECT_EQ(Acknowledge(first).outcomes, (std::vector{core::AckOutcome::kDone}));
  Publish({"four"}, "key");
  EXPECT_EQ(Data(Pull(10, absl::Seconds(30))), (Strings{"four"}));
}

TEST_F(RealMessages, ABacklogOnDiskIsExplainedWithItsAge) {
  Open();
  const Time before = clock_.Now();
  Publish({"one", "two"});
  const core::MessageId last =
      Get<core::TopicExplanation>(Call(*engine_, ExplainTopic{kTopic})).last_id;
  Restart();  // no message is in memory now
  const auto stats =
      Get<std::vector<core::SubscriptionStats>>(Call(*engine_, CollectMessageStats{}));
  ASSERT_EQ(stats.size(), 1u);
  ASSERT_TRUE(stats[0].oldest_unacked.has_value());
  EXPECT_GE(*stats[0].oldest_unacked, FloorToMicros(before));
  EXPECT_LE(*stats[0].oldest_unacked, clock_.Now());
  const auto why =
      Get<core::SubscriptionExplanation>(Call(*engine_, ExplainSubscription{kSub, last}));
  EXPECT_EQ(why.stats.oldest_unacked, stats[0].oldest_unacked);
  ASSERT_TRUE(why.message && why.message->batch);
  EXPECT_EQ(why.message->batch->At(2).data(), "two");
  const auto page = Get<core::MessagePage>(Call(*engine_, PeekMessages{kSub, 0, 10}));
  EXPECT_EQ(page.messages.size(), 2u);
  EXPECT_EQ(Pull(10, absl::Seconds(30)).messages.size(), 2u) << "nothing was leased";
}

TEST_F(RealMessages, AWaitingPullIsAnsweredByAPublish) {
  Open();
  std::promise<core::PulledMessages> promise;
  engine_->Submit(engine::Pull{kSub, 10, absl::Seconds(60)}, [&](Reply reply) {
    promise.set_value(Get<core::PulledMessages>(std::move(reply)));
  });
  Publish({"late"});
  EXPECT_EQ(Data(promise.get_future().get()), (Strings{"late"}));
}

TEST_F(RealMessages, ABacklogLargerThanTheCacheIsReadBackFromTheLog) {
  options_.message_cache_bytes = 20'000;
  Open();
  constexpr int kMessages = 400;
  for (int i = 0; i < kMessages; ++i) Publish({fmt::format("{:04}{}", i, std::string(1000, 'x'))});
  std::set<std::string> seen;
  while (seen.size() < kMessages) {
    const core::PulledMessages pulled = Pull(50, absl::Seconds(30));
    for (const std::string& data : Data(pulled)) {
      EXPECT_TRUE(seen.insert(data.substr(0, 4)).second) << data.substr(0, 4);
    }
    Acknowledge(pulled);
  }
}

TEST_F(RealMessages, TheLogKeepsOnlyUnacknowledgedMessages) {
  options_.message_limits.maintenance_interval = absl::Milliseconds(1);
  core::SubscriptionConfig config;
  config.ack_deadline_seconds = 600;
  Open(config);
  Publish({"kept"});
  const core::PulledMessages kept = Pull(1);
  ASSERT_EQ(kept.messages.size(), 1u);
  for (int i = 0; i < 100; ++i) {  // a hundred segments
    Publish({std::string(options_.log.segment_bytes * 9 / 10, 'x')});
    Acknowledge(Pull(10, absl::Seconds(30)));
  }
  // Compaction frees the segments although the oldest message is still unacknowledged.
  while (engine_->Metrics().log.segments > 20) {
    Publish({"on"});
    Acknowledge(Pull(10, absl::Seconds(30)));
  }
  Nack(kept);
  Restart();
  EXPECT_EQ(Data(Pull(10, absl::Seconds(30))), (Strings{"kept"}));
  Publish({"last"});
  EXPECT_EQ(Data(Pull(10, absl::Seconds(30))), (Strings{"last"}));
}

TEST_F(RealMessages, AMessageThatFailsTooOftenGoesToTheDeadLetterTopic) {
  engine_ = RealEngineFixture::Open(root_ + "/data");
  ASSERT_TRUE(StatusOf(*engine_, CreateTopic{kDead, {}}).ok());
  ASSERT_TRUE(StatusOf(*engine_, CreateSubscription{kDeadSub, kDead, {}}).ok());
  ASSERT_TRUE(StatusOf(*engine_, CreateTopic{kTopic, {}}).ok());
  core::SubscriptionConfig config;
  config.dead_letters = core::DeadLetterPolicy{kDead, 5};
  ASSERT_TRUE(StatusOf(*engine_, CreateSubscription{kSub, kTopic, config}).ok());
  Publish({"bad"}, "key");
  for (int attempt = 1; attempt <= 5; ++attempt) {
    const core::PulledMessages pulled = Pull(1, absl::Seconds(30));
    ASSERT_EQ(pulled.messages.size(), 1u);
    EXPECT_EQ(pulled.messages[0].attempt, attempt);
    if (attempt == 3) {
      Nack(pulled);
      Restart();  // the failures are remembered
    } else {
      Nack(pulled);
    }
  }
  EXPECT_TRUE(Pull(1).messages.empty());
  const core::PulledMessages dead = Pull(1, absl::Seconds(30), kDeadSub);
  ASSERT_EQ(dead.messages.size(), 1u);
  const core::MessageView message = dead.messages[0].view();
  EXPECT_EQ(message.data(), "bad");
  EXPECT_EQ(message.ordering_key(), "key");
  EXPECT_EQ(message.FindAttribute("a"), "1");
  EXPECT_EQ(message.FindAttribute("CloudPubSubDeadLetterSourceDeliveryCount"), "5");
  EXPECT_EQ(message.FindAttribute("CloudPubSubDeadLetterSourceSubscription"), "sub");
  EXPECT_EQ(message.FindAttribute("CloudPubSubDeadLetterSourceSubscriptionProject"), "p");
}

TEST_F(RealMessages, ASeekToATimeRedeliversRetainedMessages) {
  core::SubscriptionConfig config;
  config.retains_acked = true;
  Open(config);
  for (int i = 0; i < 5; ++i) Publish({fmt::format("{}", i)});
  Acknowledge(Pull(10));
  Restart();
  ASSERT_TRUE(StatusOf(*engine_, Seek{kSub, absl::UnixEpoch()}).ok());
  Strings again;
  while (again.size() < 5) {
    for (std::string& data : Data(Pull(10, absl::Seconds(30)))) again.push_back(std::move(data));
  }
  EXPECT_EQ(again, (Strings{"0", "1", "2", "3", "4"}));
  ASSERT_TRUE(StatusOf(*engine_, Seek{kSub, clock_.Now() + absl::Hours(1)}).ok());
  EXPECT_TRUE(Pull(10).messages.empty());
  Publish({"new"});
  EXPECT_EQ(Data(Pull(10)), (Strings{"new"}));
}

TEST_F(RealMessages, ASeekToASnapshotRedeliversWhatWasUnacknowledgedThenAndAllSince) {
  Open();
  Publish({"o1", "o2", "o3"});
  Acknowledge(Pull(1));
  const SnapshotName snapshot{"p", "snap"};
  ASSERT_TRUE(StatusOf(*engine_, CreateSnapshot{snapshot, kSub, ""}).ok());
  Publish({"o4", "o5"});
  ASSERT_TRUE(StatusOf(*engine_, Seek{kSub, clock_.Now() + absl::Hours(1)}).ok());
  Restart();
  ASSERT_TRUE(StatusOf(*engine_, Seek{kSub, snapshot}).ok());
  Strings again;
  while (again.size() < 4) {
    for (std::string& data : Data(Pull(10, absl::Seconds(30)))) again.push_back(std::move(data));
  }
  EXPECT_EQ(again, (Strings{"o2", "o3", "o4", "o5"}));
}

TEST_F(RealMessages, AnExactlyOnceAcknowledgementIsFinalAndAnOldIdIsStale) {
  core::SubscriptionConfig config;
  config.is_exactly_once = true;
  Open(config);
  Publish({"one"});
  const core::PulledMessages first = Pull(1);
  Restart();
  EXPECT_TRUE(Pull(1).messages.empty()) << "the lease outlives the restart";
  Nack(first);
  const core::PulledMessages second = Pull(1, absl::Seconds(30));
  ASSERT_EQ(second.messages.size(), 1u);
  EXPECT_EQ(Acknowledge(first).outcomes, (std::vector{core::AckOutcome::kStale}));
  EXPECT_EQ(Acknowledge(second).outcomes, (std::vector{core::AckOutcome::kDone}));
  Restart();
  EXPECT_TRUE(Pull(1).messages.empty());
}

TEST_F(RealMessages, ABackupHoldsItsMessages) {
  Open();
  Publish({"one", "two", "three"});
  const core::PulledMessages pulled = Pull(1);
  Acknowledge(pulled);
  ASSERT_TRUE(engine_->Backup(root_ + "/copy").ok());
  Publish({"after"});
  engine_ = RealEngineFixture::Open(root_ + "/copy");
  Strings rest;
  while (rest.size() < 2) {
    for (std::string& data : Data(Pull(10, absl::Seconds(30)))) rest.push_back(std::move(data));
  }
  EXPECT_EQ(rest, (Strings{"two", "three"}));
  EXPECT_TRUE(Pull(10).messages.empty());
}

// Collects the messages of a stream.
class CollectingSink : public StreamSink {
 public:
  void OnMessages(core::PulledMessages messages) override {
    const std::lock_guard lock(mutex_);
    for (auto& message : messages.messages) messages_.push_back(std::move(message));
    changed_.notify_all();
  }
  void OnProperties(core::DeliveryProperties) override {}
  void OnEnd(Status status) override {
    const std::lock_guard lock(mutex_);
    end_ = std::move(status);
    changed_.notify_all();
  }
  std::vector<core::DeliveredMessage> Await(std::size_t count) {
    std::unique_lock lock(mutex_);
    EXPECT_TRUE(changed_.wait_for(lock, kWaitMax, [&] { return messages_.size() >= count; }));
    return messages_;
  }
  Status AwaitEnd() {
    std::unique_lock lock(mutex_);
    EXPECT_TRUE(changed_.wait_for(lock, kWaitMax, [&] { return end_.has_value(); }));
    return end_.value_or(absl::OkStatus());
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<core::DeliveredMessage> messages_;
  std::optional<Status> end_;
};

TEST_F(RealMessages, AStreamGetsNoMoreThanItsCreditAndEndsWithItsSubscription) {
  Open();
  auto sink = std::make_shared<CollectingSink>();
  core::StreamRequest request;
  request.lease = absl::Seconds(60);
  request.outstanding_max = 2;
  const auto opened = Get<core::StreamOpened>(Call(*engine_, OpenStream{kSub, request, sink}));
  Publish({"1", "2", "3", "4", "5"});
  const auto two = sink->Await(2);
  EXPECT_EQ(two.size(), 2u);
  ASSERT_TRUE(
      StatusOf(*engine_, engine::Acknowledge{kSub, {{opened.subscription, two[0].token}}}).ok());
  EXPECT_EQ(sink->Await(3).size(), 3u);
  ASSERT_TRUE(StatusOf(*engine_, DeleteSubscription{kSub}).ok());
  EXPECT_TRUE(absl::IsNotFound(sink->AwaitEnd()));
}

}  // namespace
}  // namespace sluice::engine
