// SPDX-License-Identifier: Apache-2.0
#pragma once

// A fake engine without log, store and threads, for tests of the services. It executes Pub/Sub
// commands immediately on the calling thread. A waiting pull ends when the test publishes or moves
// the time. See also front/tasks/testing/machine_engine.h.
//
// Threading: not thread-safe.

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/messages/testing/message_machine_harness.h"
#include "engine/engine.h"
#include "engine/message_commands.h"

namespace sluice::front::testing {

class MessageEngine final : public engine::Engine {
 public:
  explicit MessageEngine(const core::MessageLimits& limits = {}) : world_(limits) {}

  void Submit(engine::Command command, engine::Done done) override;
  void StartDispatch() override {}
  void ClockMoved() override {}
  void Stop(Duration) override {}
  Status Backup(const std::string& dir) override { return Unimplemented("no backup into {}", dir); }
  [[nodiscard]] engine::EngineMetrics Metrics() const override { return {}; }
  [[nodiscard]] std::uint64_t identity_key() const override { return 1; }
  [[nodiscard]] Time now() const override { return world_.now(); }

  core::testing::MessageMachineHarness& world() { return world_; }
  /// Moves the time, and ends waiting pulls that time out.
  void RunFor(Duration span);
  /// Fails the next command with `status`.
  void FailNext(Status status) { failure_ = std::move(status); }
  [[nodiscard]] std::size_t command_count() const { return command_count_; }

 private:
  struct WaitingPull {
    SubscriptionName name;
    engine::Done done;
  };
  struct CommandVisitor;

  /// Ends waiting pulls that have messages, have timed out, or whose subscription has ended.
  void AnswerPulls();

  core::testing::MessageMachineHarness world_;
  std::map<core::ReceiverId, WaitingPull> pulls_;
  std::optional<Status> failure_;
  std::size_t command_count_ = 0;
};

}  // namespace sluice::front::testing
