// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stands between the clients and the engine of a server that has just restored itself, and that
// holds its deliveries. As long as clients only read, such a server is a copy for inspection, which
// leaves no trace in the bucket. The first change makes it the successor of the server whose backup
// it has restored. The reply to that change waits until the bucket knows of the successor.
//
// Threading: the same as Engine, except that a reply that has waited comes from another thread.
// Ownership: `engine` must outlive this object.

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/engine.h"
#include "env/thread_pool.h"
#include "sluice/env/mutex.h"

namespace sluice::server {

class HeldEngine final : public engine::Engine {
 public:
  /// `take_over` may block. If it fails, the replies that wait for it become errors, and the next
  /// change calls it again.
  HeldEngine(engine::Engine* engine, std::function<Status()> take_over)
      : engine_(*engine), take_over_(std::move(take_over)) {}

  void Submit(engine::Command command, engine::Done done) override;
  /// Returns once no reply is waiting. Requires: the engine has stopped.
  void FinishReplies() { thread_.Stop(); }

  void StartDispatch() override { engine_.StartDispatch(); }
  void FlushSoon() override { engine_.FlushSoon(); }
  void ClockMoved() override { engine_.ClockMoved(); }
  void Stop(Duration grace) override { engine_.Stop(grace); }
  Status Backup(const std::string& dir) override { return engine_.Backup(dir); }
  Status StageBackup(const std::string& dir) override { return engine_.StageBackup(dir); }
  Status CheckLogOpens() override { return engine_.CheckLogOpens(); }
  [[nodiscard]] engine::EngineMetrics Metrics() const override { return engine_.Metrics(); }
  [[nodiscard]] std::uint64_t identity_key() const override { return engine_.identity_key(); }
  [[nodiscard]] Time now() const override { return engine_.now(); }

 private:
  struct WaitingReply {
    engine::Done done;
    engine::Reply reply;
  };

  void OnReply(engine::Done done, engine::Reply reply);
  void TakeOverAndReply();

  engine::Engine& engine_;
  const std::function<Status()> take_over_;
  std::atomic<bool> has_changed_ = false;
  std::atomic<bool> has_taken_over_ = false;
  env::Mutex mutex_;
  std::vector<WaitingReply> waiting_ ABSL_GUARDED_BY(mutex_);
  env::ThreadPool thread_{{.name = "takeover"}};
};

}  // namespace sluice::server
