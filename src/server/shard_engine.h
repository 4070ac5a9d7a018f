// SPDX-License-Identifier: Apache-2.0
#pragma once

// The engine of a shard. However a command got here, it creates only resources that the shard
// serves, and none that refers to another shard. Restored data dispatches nothing until the shard's
// list is confirmed, since its queues may have moved.
//
// Threading: as Engine. Ownership: the engine and the ownership outlive its commands.

#include <atomic>
#include <cstdint>
#include <string>

#include "engine/engine.h"
#include "shards/ownership.h"

namespace sluice::server {

class ShardEngine final : public engine::Engine {
 public:
  ShardEngine(engine::Engine* engine, shards::Ownership* ownership)
      : engine_(*engine), ownership_(*ownership) {}

  /// Errors: also UNAVAILABLE, and FAILED_PRECONDITION for a reference, at once.
  void Submit(engine::Command command, engine::Done done) override;

  void StartDispatch() override;
  /// The state of the ownership has changed.
  void OnStateChanged();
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
  engine::Engine& engine_;
  shards::Ownership& ownership_;
  std::atomic<bool> is_dispatch_pending_ = false;
};

}  // namespace sluice::server
