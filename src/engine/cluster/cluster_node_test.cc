// SPDX-License-Identifier: Apache-2.0
// Nodes with their real threads, on a journal in memory and a clock that the test moves.
#include "engine/cluster/cluster_node.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/threads/end_process.h"
#include "env/sim/file_system.h"
#include "env/sleep.h"
#include "env/virtual_clock.h"
#include "sluice/env/system.h"
#include "store/model_store.h"

namespace sluice::engine {
namespace {

const QueueName kOrders{{"p", "l"}, "orders"};

struct MemoryTopic {
  std::mutex mutex;
  std::vector<std::string> records;
  std::atomic<bool> is_away = false;
};

class MemoryJournal final : public journal::PolledJournal {
 public:
  explicit MemoryJournal(MemoryTopic& topic) : topic_(topic) {
    const std::lock_guard lock(topic_.mutex);
    bounds_.end = std::ssize(topic_.records);
  }

  journal::Bounds bounds() const override { return bounds_; }
  void Append(std::uint64_t tag, std::string_view header, std::string_view body) override {
    const std::lock_guard lock(topic_.mutex);
    appended_.emplace_back(tag, std::ssize(topic_.records));
    topic_.records.push_back(std::string(header).append(body));
  }
  void ReadFrom(journal::Offset offset) override { next_ = offset; }
  void StopReading() override { next_.reset(); }
  void Wake() override {}
  void Poll(Duration /*wait*/, journal::JournalListener& listener) override {
    env::SleepFor(absl::Milliseconds(1));
    std::unique_lock lock(topic_.mutex);
    if (topic_.is_away) return;
    const auto appended = std::exchange(appended_, {});
    const std::vector<std::string> records = topic_.records;
    lock.unlock();
    for (const auto& [tag, offset] : appended) listener.OnAppended(tag, offset);
    while (next_ && *next_ < std::ssize(records)) {
      const journal::Offset offset = (*next_)++;
      listener.OnRecord(offset, records[offset]);
    }
  }

 private:
  MemoryTopic& topic_;
  journal::Bounds bounds_;
  std::vector<std::pair<std::uint64_t, journal::Offset>> appended_;
  std::optional<journal::Offset> next_;
};

void AwaitCondition(const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!condition()) {
    SLUICE_CHECK(std::chrono::steady_clock::now() < end, "the condition comes true");
    env::SleepFor(absl::Milliseconds(1));
  }
}

struct TestNode final : ClusterListener, Dispatcher {
  TestNode(MemoryTopic& topic, env::Clock& clock, const std::string& address) {
    EXPECT_TRUE(disk.CreateDirectory("log").ok());
    disk.SetHook([this](env::SimOperation, const std::string&) { is_disk_hanging.wait(true); });
    Options options;
    options.log.segment_bytes_first = options.log.segment_bytes = 64u << 10;
    options.free_bytes_reserve = 0;
    options.flush_log_bytes = 1;
    node = *ClusterNode::Open({.address = address}, options,
                              {std::make_unique<MemoryJournal>(topic),
                               this,
                               &random,
                               {&clock, &disk, "log", std::make_unique<store::ModelStore>(), this}},
                              nullptr);
    node->AllowClaims();
  }

  void TakeOver() {
    AwaitCondition([this] { return node->view().is_owner; });
    engine = *node->TakeOver();
  }
  std::future<Reply> Call(Command command) {
    std::promise<Reply> reply;
    std::future<Reply> result = reply.get_future();
    engine->Submit(std::move(command),
                   [reply = std::move(reply)](Reply r) mutable { reply.set_value(std::move(r)); });
    return result;
  }

  void OnChanged(const ClusterView& /*view*/) override {}
  void OnFailed(const Status& status) override { EndProcess("node", status); }
  void Cancel(const QueueName& /*queue*/) override {}
  void Start(core::StartAttempt /*attempt*/, Finished /*finished*/) override {}

  std::atomic<bool> is_disk_hanging = false;
  env::SimFileSystem disk{1};
  env::SystemRandom random;
  std::unique_ptr<ClusterNode> node;
  std::unique_ptr<Engine> engine;
};

class ClusterNodeTest : public testing::Test {
 protected:
  ClusterNodeTest() {
    GTEST_FLAG_SET(death_test_style, "threadsafe");
    owner_.TakeOver();
    EXPECT_TRUE(owner_.Call(CreateQueue{kOrders, {}}).get().ok());
  }

  void Heartbeats(int count) {
    for (; count > 0; --count) {
      const journal::Offset next = MemoryJournal(topic_).bounds().end;
      clock_.Advance(absl::Milliseconds(500));
      AwaitCondition([&] { return owner_.node->view().offset >= next; });
    }
  }

  env::VirtualClock clock_{absl::FromUnixSeconds(1'800'000'000)};
  MemoryTopic topic_;
  TestNode owner_{topic_, clock_, "first"};
};

TEST_F(ClusterNodeTest, NextOwnerHasRecordsAndSharedValues) {
  TestNode standby(topic_, clock_, "second");
  EXPECT_TRUE(absl::IsNotFound(owner_.node->ReadShared("keys").status()));
  ASSERT_TRUE(owner_.node->WriteShared("keys", "value").ok());
  EXPECT_EQ(*owner_.node->ReadShared("keys"), "value");
  Heartbeats(2);  // the standby syncs and flushes
  owner_.node->PrepareHandOver("second", absl::Seconds(1));
  owner_.engine->Stop(absl::ZeroDuration());
  standby.TakeOver();
  EXPECT_TRUE(standby.Call(GetQueue{kOrders}).get().ok());
  EXPECT_EQ(*standby.node->ReadShared("keys"), "value");
  EXPECT_TRUE(absl::IsUnavailable(owner_.node->WriteShared("keys", "late")));
}

TEST_F(ClusterNodeTest, WritesWaitForTheJournalAndReadsForTheLease) {
  const auto expect_held = [this](Command command) {
    const std::uint64_t handled = owner_.engine->Metrics().commands;
    std::future<Reply> reply = owner_.Call(std::move(command));
    AwaitCondition([&] { return owner_.engine->Metrics().commands > handled; });
    EXPECT_EQ(reply.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
    topic_.is_away = false;
    EXPECT_TRUE(reply.get().ok());
  };
  topic_.is_away = true;
  EXPECT_TRUE(owner_.Call(GetQueue{kOrders}).get().ok());
  expect_held(CreateQueue{{{"p", "l"}, "mail"}, {}});
  topic_.is_away = true;
  clock_.Advance(absl::Seconds(2));
  expect_held(GetQueue{kOrders});
}

TEST_F(ClusterNodeTest, IdleOwnerWritesAFrameEveryTenSeconds) {
  const std::uint64_t frames = owner_.engine->Metrics().frames;
  Heartbeats(19);
  EXPECT_EQ(owner_.engine->Metrics().frames, frames);
  Heartbeats(1);
  AwaitCondition([&] { return owner_.engine->Metrics().frames > frames; });
}

TEST_F(ClusterNodeTest, OwnerWhoseDiskHangsEnds) {
  const auto run = [this] {
    owner_.is_disk_hanging = true;
    Heartbeats(200);
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(1), "check the disk");
}

TEST_F(ClusterNodeTest, StopDoesNotWaitForEverForTheJournal) {
  const auto run = [this] {
    topic_.is_away = true;
    clock_.Advance(absl::Seconds(12));
    owner_.engine->Stop(absl::ZeroDuration());
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(1), "stops without handing over");
}

}  // namespace
}  // namespace sluice::engine
