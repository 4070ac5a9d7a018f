// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of a lane that runs the job machine: its records go into the open frame, its requests
// into the outbox, and its messages to the message machine.
//
// Threading: the lane's thread. Ownership: the arguments outlive it.

#include "core/jobs/machine.h"
#include "engine/commands.h"
#include "engine/lane/lane_context.h"
#include "engine/lane/message_lane.h"

namespace sluice::engine {

class JobLane final : private core::JobHost {
 public:
  JobLane(const JobOptions& options, const core::TaskLimits& limits, MessageLane& messages,
          const LaneContext& context)
      : options_(options),
        limits_(limits),
        messages_(messages),
        context_(context),
        machine_(options.limits, *this) {}

  /// Also loads the time zones. Errors: those of the records.
  Status Recover(const store::Store& store);
  Reply Run(const JobCommand& command);
  void Step(core::JobMachine::Room room);
  /// Publishes in the open frame. The events of queues use this too.
  Status Publish(const core::JobMessage& message) override;

  [[nodiscard]] core::JobTime now() const {
    return {context_.time.now(), uses_engine_time_ ? context_.time.now() : context_.time.clock()};
  }
  [[nodiscard]] core::JobMachine& machine() { return machine_; }
  [[nodiscard]] const core::JobMachine& machine() const { return machine_; }

 private:
  class CommandRunner;

  void PutSettings(const core::Job& job) override;
  void PutProgress(const core::Job& job) override;
  void Delete(const std::string& name) override;
  void Send(core::StartAttempt attempt) override { context_.outbox.AddAttempt(std::move(attempt)); }
  void OnRunFailed(const core::Job& job) override;
  void OnSkipped(const core::Job& job, const core::JobSkip& skip) override;
  void LogWhenDurable(core::JobWarning warning);
  /// Why no run of the job can succeed, if that is known in advance.
  [[nodiscard]] Status CheckTarget(const core::Job& job) const;
  [[nodiscard]] std::vector<core::JobWarning> WarningsOf(const core::Job& job) const;

  const JobOptions& options_;
  const core::TaskLimits& limits_;
  MessageLane& messages_;
  const LaneContext context_;
  core::JobMachine machine_;
  /// Releases that wrote job progress 1 scheduled by the engine's time. If that is far ahead of the
  /// clock, their jobs keep the stored times until one of them runs or is changed.
  bool uses_engine_time_ = false;
  bool has_progressed_ = false;
};

}  // namespace sluice::engine
