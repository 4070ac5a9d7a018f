// SPDX-License-Identifier: Apache-2.0
#pragma once

// The engine of a server in memory. Reset replaces it by an empty one with a new log and store, so
// nothing can be left behind, and all memory is freed.
//
// What clients may still hold keeps its meaning. The new engine continues the time, the counters
// and the identity key of the old one, so an old acknowledgement id is stale and no task id is
// generated twice. Stream ids include the number of their engine.
//
// Threading: as Engine; Reset from any thread but the lane.
// Ownership: what the dependencies point to outlives it.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/engine.h"
#include "engine/threads/inbox.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::server {

class MemoryEngine final : public engine::Engine {
 public:
  /// Provides the files and the store itself. Errors: as Engine::Open.
  static StatusOr<std::unique_ptr<MemoryEngine>> Create(const engine::Options& options,
                                                        Dependencies dependencies,
                                                        log::RecoveryReport* report);
  ~MemoryEngine() override;

  /// Discards all data, and lets `prepare` fill the new engine before it gets other commands. Those
  /// that arrive meanwhile wait, up to the size of the inbox. Streams and waiting pulls end with
  /// UNAVAILABLE; outcomes of attempts and pushes in flight are ignored. Blocks.
  /// Errors: UNAVAILABLE after Stop.
  Status Reset(absl::FunctionRef<void(Engine&)> prepare);

  void Submit(engine::Command command, engine::Done done) override;
  void StartDispatch() override;
  void ClockMoved() override;
  void Stop(Duration grace) override;
  Status Backup(const std::string& dir) override;
  /// The counts include those from before a reset.
  [[nodiscard]] engine::EngineMetrics Metrics() const override;
  [[nodiscard]] std::uint64_t identity_key() const override;
  [[nodiscard]] Time now() const override;

 private:
  class Generation;

  MemoryEngine(engine::Options options, Dependencies dependencies);
  [[nodiscard]] Generation& Current() const;
  /// Returns the engine when no thread submits to it any more.
  Generation& HoldCommands();
  void ReleaseCommands();

  const engine::Options options_;
  const Dependencies dependencies_;

  env::Mutex control_mutex_;  // held while current_ is replaced, or used without mutex_ for long
  bool is_dispatching_ ABSL_GUARDED_BY(control_mutex_) = options_.is_dispatching;
  bool is_stopped_ ABSL_GUARDED_BY(control_mutex_) = false;

  mutable env::Mutex mutex_;
  env::CondVar submitted_;
  std::unique_ptr<Generation> current_ ABSL_GUARDED_BY(mutex_);
  std::size_t submitting_ ABSL_GUARDED_BY(mutex_) = 0;  // threads that use current_
  bool is_holding_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<engine::InboundCommand> held_ ABSL_GUARDED_BY(mutex_);
  engine::EngineMetrics earlier_ ABSL_GUARDED_BY(mutex_);  // counts of the replaced engines
};

}  // namespace sluice::server
