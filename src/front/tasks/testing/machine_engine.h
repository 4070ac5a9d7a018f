// SPDX-License-Identifier: Apache-2.0
#pragma once

// A fake engine without log, store and threads, for tests of the services. It executes task
// commands immediately on the calling thread. Tests can delay replies and inject errors.
//
// Threading: Submit from any thread; the rest from the thread of the test.

#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/tasks/testing/machine_harness.h"
#include "engine/engine.h"
#include "sluice/env/mutex.h"

namespace sluice::front::testing {

class MachineEngine final : public engine::Engine {
 public:
  explicit MachineEngine(const core::TaskLimits& limits = {})
      : limits_(limits), harness_(std::make_unique<core::testing::MachineHarness>(limits)) {}

  void Submit(engine::Command command, engine::Done done) override;
  void StartDispatch() override {}
  void ClockMoved() override {}
  void Stop(Duration) override {}
  Status Backup(const std::string&) override;
  [[nodiscard]] engine::EngineMetrics Metrics() const override { return {}; }
  [[nodiscard]] std::uint64_t identity_key() const override { return 1; }
  [[nodiscard]] Time now() const override { return harness_->now(); }

  /// Controls time and attempts.
  core::testing::MachineHarness& harness() { return *harness_; }

  /// Deletes all state.
  void DeleteAllState() { harness_ = std::make_unique<core::testing::MachineHarness>(limits_); }

  /// From now on, commands do not start attempts, and invariants are not checked after each: for
  /// tests with many tasks.
  void StopSettling() { is_settling_ = false; }

  /// From now on, commands are executed, but replies are delayed until ReleaseReplies.
  void HoldReplies() { is_holding_ = true; }
  void ReleaseReplies();
  /// Fails the next command with `status`.
  void FailNext(Status status) { failure_ = std::move(status); }
  [[nodiscard]] std::size_t command_count() const { return command_count_; }

 private:
  engine::Reply Run(engine::Command& command);

  env::Mutex mutex_;  // serialises commands; tests use the other methods only between them
  core::TaskLimits limits_;
  std::unique_ptr<core::testing::MachineHarness> harness_;
  std::atomic<std::size_t> command_count_ = 0;
  std::optional<Status> failure_;
  bool is_settling_ = true;
  bool is_holding_ = false;
  std::deque<std::pair<engine::Done, engine::Reply>> held_;
};

}  // namespace sluice::front::testing
