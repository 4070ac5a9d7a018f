// SPDX-License-Identifier: Apache-2.0
#pragma once

// The engine of a server that runs with --in-memory. It wraps a real engine, which Reset replaces
// with an empty engine that has a new log and store. A reset therefore leaves nothing behind and
// frees all memory.
//
// Clients may still have ids from before a reset, and these must not be confused with new ids. The
// new engine takes over the old engine's time, its counters, and the secret that protects ids
// (Engine::identity_key), so an old acknowledgement id is recognized as stale and no task id is
// generated twice. Stream ids include the number of the engine that opened the stream.
//
// Threading: the same as Engine. Any thread except the lane (the engine's thread) may call Reset.
// Ownership: the objects that the dependencies point to must outlive this object.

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
  /// Creates the engine with its own files in memory. Its store is empty, unless `dependencies` has
  /// one, which must not refer to a log.
  /// Errors: the same as Engine::Open.
  static StatusOr<std::unique_ptr<MemoryEngine>> Create(const engine::Options& options,
                                                        Dependencies dependencies,
                                                        log::RecoveryReport* report);
  ~MemoryEngine() override;

  /// Discards all data, and lets `prepare` fill the new engine before it gets any other command.
  /// Commands that arrive in the meantime wait, up to the size of the inbox. Streams and waiting
  /// pulls end with UNAVAILABLE. The outcomes of attempts and pushes in flight are ignored. Blocks.
  /// Errors: UNAVAILABLE after Stop.
  Status Reset(absl::FunctionRef<void(Engine&)> prepare);

  void Submit(engine::Command command, engine::Done done) override;
  void StartDispatch() override;
  void ClockMoved() override;
  void Stop(Duration grace) override;
  Status Backup(const std::string& dir) override;
  /// The counters continue across resets.
  [[nodiscard]] engine::EngineMetrics Metrics() const override;
  [[nodiscard]] engine::LoadStats Load() const override;
  [[nodiscard]] std::uint64_t identity_key() const override;
  [[nodiscard]] Time now() const override;

 private:
  class Generation;

  MemoryEngine(engine::Options options, Dependencies dependencies);
  [[nodiscard]] Generation& Current() const;
  /// Makes new commands wait in `held_`. Returns the current engine once no thread is submitting to
  /// it any more.
  Generation& HoldCommands();
  void ReleaseCommands();

  const engine::Options options_;
  const Dependencies dependencies_;

  /// Held while `current_` is replaced, and during long calls that use `current_` without `mutex_`.
  env::Mutex control_mutex_;
  bool is_dispatching_ ABSL_GUARDED_BY(control_mutex_) = options_.is_dispatching;
  bool is_stopped_ ABSL_GUARDED_BY(control_mutex_) = false;

  mutable env::Mutex mutex_;
  env::CondVar submitted_;
  std::unique_ptr<Generation> current_ ABSL_GUARDED_BY(mutex_);
  std::size_t submitting_ ABSL_GUARDED_BY(mutex_) = 0;  // threads that use current_
  bool is_holding_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<engine::InboundCommand> held_ ABSL_GUARDED_BY(mutex_);
  engine::EngineMetrics earlier_ ABSL_GUARDED_BY(mutex_);  // counters of replaced engines
};

}  // namespace sluice::server
