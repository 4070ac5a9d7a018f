// SPDX-License-Identifier: Apache-2.0
// Tests the engine with its threads, on real files and RocksDB: it recovers after a stop, and its
// backup (ARCHITECTURE.md, rule 8) is a data directory that another engine can use.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <future>
#include <latch>
#include <thread>

#include "base/cluster_format.h"
#include "engine/records/checkpoint.h"
#include "engine/testing/real_engine_testing.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

const QueueName kQueue{{"p", "l"}, "q"};

class RealEngineTest : public RealEngineFixture {
 protected:
  static Command Create(const std::string& id, Duration in = absl::Hours(1),
                        std::size_t body_bytes = 2000) {
    core::NewTask task;
    task.task_id = id;
    task.schedule_time = absl::Now() + in;
    task.request.url = "http://t/";
    task.request.body = std::string(body_bytes, 'b');
    return CreateTask{kQueue, task};
  }

  static bool Has(Engine& engine, const std::string& id) {
    return Call(engine, GetTask{TaskName{kQueue, id}}).ok();
  }
};

TEST_F(RealEngineTest, AcknowledgedTasksSurviveARestart) {
  const std::string data = root_ + "/data";
  {
    auto engine = Open(data);
    ASSERT_TRUE(Call(*engine, CreateQueue{kQueue, {}}).ok());
    for (int i = 0; i < 50; ++i) ASSERT_TRUE(Call(*engine, Create(fmt::format("t{}", i))).ok());
    ASSERT_TRUE(Call(*engine, DeleteTask{TaskName{kQueue, "t7"}}).ok());
  }
  auto engine = Open(data);
  EXPECT_TRUE(Has(*engine, "t49"));
  EXPECT_FALSE(Has(*engine, "t7"));
  EXPECT_TRUE(absl::IsAlreadyExists(Call(*engine, Create("t7")).status()));
}

TEST_F(RealEngineTest, ASingleServerStatesTheOldestFormatThatItWrites) {
  Open(root_ + "/data").reset();
  const auto stopped = store::OpenRocksDb({.path = root_ + "/data/" + kStoreDirName});
  ASSERT_TRUE(stopped.ok()) << stopped.status();
  const std::string meta = (*stopped)->GetFlushed(store::kMetaKey)->value_or("");
  EXPECT_EQ(DecodeMeta(meta)->checkpoint.data_format, kFormatOldestWritten);
}

TEST_F(RealEngineTest, ABatchSurvivesWithItsOperation) {
  CreateTasks batch;
  batch.call.queue = kQueue;
  batch.call.operation_id = "id";
  for (int i = 0; i < 10; ++i) {
    batch.tasks.emplace_back().task = std::get<CreateTask>(Create(fmt::format("t{}", i))).task;
  }
  const std::string data = root_ + "/data";
  core::Operation first;
  {
    auto engine = Open(data);
    ASSERT_TRUE(Call(*engine, CreateQueue{kQueue, {}}).ok());
    first = std::get<core::BatchResult>(*Call(*engine, batch)).operation;
    EXPECT_EQ(first.created.size(), 10u);
  }
  auto engine = Open(data);
  EXPECT_TRUE(Has(*engine, "t9"));
  EXPECT_EQ(std::get<core::Operation>(*Call(*engine, GetOperation{first.name()})), first);
  const auto again = std::get<core::BatchResult>(*Call(*engine, batch));
  EXPECT_EQ(again.operation, first);
  EXPECT_TRUE(again.tasks.empty());
}

TEST_F(RealEngineTest, ADueTaskIsSentAndDeleted) {
  auto engine = Open(root_ + "/data");
  ASSERT_TRUE(Call(*engine, CreateQueue{kQueue, {}}).ok());
  ASSERT_TRUE(Call(*engine, Create("now", absl::ZeroDuration())).ok());
  while (Has(*engine, "now")) std::this_thread::yield();
  EXPECT_EQ(dispatcher_.sent, 1);
}

// A server that fails to start because its port is in use must not use up attempts.
TEST_F(RealEngineTest, NothingIsSentBeforeStartDispatch) {
  options_.is_dispatching = false;
  auto engine = Open(root_ + "/data");
  ASSERT_TRUE(Call(*engine, CreateQueue{kQueue, {}}).ok());
  ASSERT_TRUE(Call(*engine, Create("due", absl::ZeroDuration())).ok());
  engine = nullptr;
  engine = Open(root_ + "/data");
  const auto task = std::get<core::Task>(*Call(*engine, GetTask{TaskName{kQueue, "due"}}));
  EXPECT_EQ(task.progress.dispatch_count, 0);
  EXPECT_EQ(dispatcher_.sent, 0);
  engine->StartDispatch();
  while (Has(*engine, "due")) std::this_thread::yield();
  EXPECT_EQ(dispatcher_.sent, 1);
}

// After any other error, Google's clients forget the acknowledgement.
TEST_F(RealEngineTest, AFullInboxIsUnavailableToSubscribers) {
  options_.inbox_commands_max = 1;
  auto engine = Open(root_ + "/data");
  std::promise<void> go;
  std::promise<void> held;
  engine->Submit(GetQueue{kQueue}, [&held, free = go.get_future().share()](Reply) {
    held.set_value();
    free.wait();
  });
  held.get_future().wait();  // the lane is blocked, so commands stay in the inbox
  engine->Submit(GetQueue{kQueue}, [](Reply) {});
  EXPECT_TRUE(absl::IsResourceExhausted(Call(*engine, GetQueue{kQueue}).status()));
  const SubscriptionName name{"p", "s"};
  EXPECT_TRUE(absl::IsUnavailable(Call(*engine, MessageCommand(Acknowledge{name, {}})).status()));
  EXPECT_TRUE(absl::IsUnavailable(Call(*engine, MessageCommand(Pull{name, 1, {}})).status()));
  EXPECT_EQ(engine->Load().commands_refused, 3u);
  go.set_value();
}

// More than the caches hold, in tasks larger than the default blocks of the store.
TEST_F(RealEngineTest, LargeTasksOfALongBacklogAreAllSent) {
  constexpr int kTasks = 120;
  const std::string data = root_ + "/data";
  options_.log = {};
  options_.task_cache_bytes = 4u << 20;
  {
    auto engine = Open(data);
    ASSERT_TRUE(Call(*engine, CreateQueue{kQueue, {}}).ok());
    ASSERT_TRUE(Call(*engine, PauseQueue{kQueue}).ok());
    for (int i = 0; i < kTasks; ++i) {
      ASSERT_TRUE(Call(*engine, Create(fmt::format("t{}", i), {}, 900'000)).ok());
    }
  }
  auto engine = Open(data);
  ASSERT_TRUE(Call(*engine, ResumeQueue{kQueue}).ok());
  const auto until = std::chrono::steady_clock::now() + kWaitMax;
  while (dispatcher_.sent < kTasks && std::chrono::steady_clock::now() < until) {
    std::this_thread::yield();
  }
  EXPECT_EQ(dispatcher_.sent, kTasks);
}

// Keeps all attempts until they are failed together.
class OutageDispatcher : public Dispatcher {
 public:
  void Cancel(const QueueName& /*queue*/) override {}
  void Start(core::StartAttempt, Finished finished) override {
    const std::lock_guard lock(mutex_);
    open_.push_back(std::move(finished));
  }
  std::size_t open() {
    const std::lock_guard lock(mutex_);
    return open_.size();
  }
  void FailAll() {
    const std::lock_guard lock(mutex_);
    for (Finished& finished : open_) {
      core::AttemptOutcome outcome;
      outcome.kind = core::AttemptOutcome::Kind::kConnectionFailed;
      finished(outcome);
    }
    open_.clear();
  }

 private:
  std::mutex mutex_;
  std::vector<Finished> open_;
};

// Their outcomes go into one frame, which becomes larger than commands alone could make it.
TEST_F(RealEngineTest, ManyLargeTasksMayGiveUpTogether) {
  constexpr std::size_t kTasks = 50;
  OutageDispatcher outage;
  options_.log = {};
  auto engine = Open(root_ + "/data", &outage);
  ASSERT_TRUE(Call(*engine, CreateQueue{kQueue, {.max_attempts = 1}}).ok());
  for (std::size_t i = 0; i < kTasks; ++i) {
    ASSERT_TRUE(Call(*engine, Create(fmt::format("t{}", i), {}, 900'000)).ok());
  }
  while (outage.open() < kTasks) std::this_thread::yield();
  outage.FailAll();
  while (Has(*engine, fmt::format("t{}", kTasks - 1))) std::this_thread::yield();
  EXPECT_EQ(engine->Metrics().dead_letters.kept, kTasks);
}

TEST_F(RealEngineTest, AStoppedEngineRefusesCommands) {
  auto engine = Open(root_ + "/data");
  engine->Stop(absl::ZeroDuration());
  EXPECT_TRUE(absl::IsUnavailable(Call(*engine, GetQueue{kQueue}).status()));
  EXPECT_TRUE(absl::IsUnavailable(engine->Backup(root_ + "/backup")));
}

// Otherwise the lane would wait for the interval although nothing more fits into the frame.
TEST_F(RealEngineTest, AFullFrameIsClosedAtOnceAlsoUnderLoad) {
  constexpr int kBusy = 8;
  options_.busy_frame_interval = absl::Hours(1);
  options_.frame_bytes_soft_max = 64u << 10;
  auto engine = Open(root_ + "/data");
  ASSERT_TRUE(Call(*engine, CreateQueue{kQueue, {}}).ok());

  // Replies run on the lane's thread. One that blocks lets commands gather into a large frame, as
  // under load.
  std::promise<void> blocked;
  std::promise<void> go;
  engine->Submit(GetQueue{kQueue}, [&blocked, held = go.get_future().share()](Reply) {
    blocked.set_value();
    held.wait();
  });
  blocked.get_future().wait();  // or the commands would spread over two frames
  std::latch created(kBusy);
  for (int i = 0; i < kBusy; ++i) {
    engine->Submit(Create(fmt::format("busy{}", i)), [&](Reply reply) {
      EXPECT_TRUE(reply.ok());
      created.count_down();
    });
  }
  go.set_value();
  created.wait();

  // So the next frame stays open,
  std::atomic<bool> is_small_done = false;
  const std::uint64_t before = engine->Metrics().commands;
  engine->Submit(Create("small"), [&](Reply reply) { is_small_done = reply.ok(); });
  while (engine->Metrics().commands == before) std::this_thread::yield();
  EXPECT_FALSE(is_small_done);
  // until it is full. A second large task does not fit and has the next one.
  std::latch large(2);
  for (const char* id : {"large", "larger"}) {
    engine->Submit(Create(id, absl::Hours(1), options_.frame_bytes_soft_max + 1), [&](Reply reply) {
      EXPECT_TRUE(reply.ok());
      large.count_down();
    });
  }
  const auto end = std::chrono::steady_clock::now() + kWaitMax;
  while (!large.try_wait() && std::chrono::steady_clock::now() < end) std::this_thread::yield();
  EXPECT_TRUE(large.try_wait());
  EXPECT_TRUE(is_small_done);
  engine->Stop(absl::ZeroDuration());  // replies that are late refer to this test
}

TEST_F(RealEngineTest, Rule8ABackupUnderLoadHoldsWhatWasAcknowledgedBeforeIt) {
  const std::string data = root_ + "/data";
  const std::string copy = root_ + "/backup";
  constexpr int kBefore = 200;  // some 400 KiB: several segments
  std::atomic<bool> is_stopping = false;
  {
    auto engine = Open(data);
    ASSERT_TRUE(Call(*engine, CreateQueue{kQueue, {}}).ok());
    for (int i = 0; i < kBefore; ++i) {
      ASSERT_TRUE(Call(*engine, Create(fmt::format("b{}", i))).ok());
    }
    std::thread load([&] {
      for (int i = 0; !is_stopping; ++i) {
        ASSERT_TRUE(Call(*engine, Create(fmt::format("during{}", i))).ok());
      }
    });
    EXPECT_TRUE(engine->Backup(copy).ok());
    is_stopping = true;
    load.join();
    EXPECT_TRUE(absl::IsAlreadyExists(engine->Backup(copy)));
    ASSERT_TRUE(Call(*engine, Create("after")).ok());
  }
  {
    auto restored = Open(copy);
    ASSERT_NE(restored, nullptr);
    for (int i = 0; i < kBefore; ++i) EXPECT_TRUE(Has(*restored, fmt::format("b{}", i))) << i;
    EXPECT_FALSE(Has(*restored, "after"));
    // It is independent: its writes do not reach the original.
    ASSERT_TRUE(Call(*restored, Create("only-in-the-copy")).ok());
  }
  auto original = Open(data);
  EXPECT_TRUE(Has(*original, "after"));
  EXPECT_FALSE(Has(*original, "only-in-the-copy"));
}

TEST_F(RealEngineTest, Rule8ABackupCutShortIsRefused) {
  const std::string copy = root_ + "/backup";
  {
    auto engine = Open(root_ + "/data");
    ASSERT_TRUE(engine->Backup(copy).ok());
  }
  EXPECT_TRUE(CheckBackupComplete(files_, copy).ok());
  // The state after a kill before the last step.
  std::filesystem::rename(copy + "/" + kBackupManifestName, copy + "/BACKUP-STARTED");
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckBackupComplete(files_, copy)));
}

}  // namespace
}  // namespace sluice::engine
