// SPDX-License-Identifier: Apache-2.0
#pragma once

// An engine with its real threads on real files and the real store, for tests.

#include <gtest/gtest.h>
#include <stdlib.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "engine/engine.h"
#include "engine/recovery/backup.h"
#include "env/posix/file_system.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"
#include "store/rocksdb_store.h"

namespace sluice::engine {

inline constexpr auto kWaitMax = std::chrono::seconds(60);
// Succeeds at once.
class OkDispatcher : public Dispatcher {
 public:
  void Cancel(const QueueName& /*queue*/) override {}
  void Start(core::StartAttempt, Finished finished) override {
    core::AttemptOutcome outcome;
    outcome.http_status = 200;
    ++sent;
    finished(outcome);
  }
  std::atomic<int> sent = 0;
};

class RealEngineFixture : public testing::Test {
 public:
  ~RealEngineFixture() override { std::filesystem::remove_all(root_); }

 protected:
  RealEngineFixture() {
    options_.log.segment_bytes_first = 64u << 10;
    options_.log.segment_bytes = 64u << 10;
    std::string pattern = testing::TempDir() + "sluice-engine-XXXXXX";
    EXPECT_NE(mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
  }

  std::unique_ptr<Engine> Open(const std::string& data) { return Open(data, &dispatcher_); }
  std::unique_ptr<Engine> Open(const std::string& data, Dispatcher* dispatcher) {
    EXPECT_TRUE(CheckBackupComplete(files_, data).ok());
    std::filesystem::create_directories(data + "/" + kLogDirName);
    auto store = store::OpenRocksDb({.path = data + "/" + kStoreDirName});
    EXPECT_TRUE(store.ok()) << store.status();
    Engine::Dependencies dependencies;
    dependencies.clock = engine_clock_;
    dependencies.files = &files_;
    dependencies.log_dir = data + "/" + kLogDirName;
    dependencies.store = *std::move(store);
    dependencies.dispatcher = dispatcher;
    dependencies.random_seed = 5;
    auto engine = Engine::Open(options_, std::move(dependencies), nullptr);
    EXPECT_TRUE(engine.ok()) << engine.status();
    return engine.ok() ? *std::move(engine) : nullptr;
  }

  static Reply Call(Engine& engine, Command command) {
    env::Mutex mutex;
    env::CondVar done;
    std::optional<Reply> result;
    engine.Submit(std::move(command), [&](Reply reply) {
      const env::MutexLock lock(mutex);
      result = std::move(reply);
      done.NotifyOne();
    });
    const env::MutexLock lock(mutex);
    EXPECT_TRUE(
        done.WaitFor(mutex, absl::FromChrono(kWaitMax), [&] { return result.has_value(); }));
    return result ? *std::move(result) : Reply(Internal("no reply"));
  }

  std::string root_;
  Options options_;
  env::SystemClock clock_;
  env::Clock* engine_clock_ = &clock_;
  env::PosixFileSystem files_;
  OkDispatcher dispatcher_;
};

}  // namespace sluice::engine
