// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of a lane that runs the state machine of jobs. It puts the machine's records into the
// open frame (the frame being filled). HTTP requests of jobs go into the outbox, and their messages
// are published through the message machine.
//
// Threading: only the lane's thread uses it.
// Ownership: the constructor's arguments must outlive it.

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

  /// Loads the jobs from the store, along with their time zones.
  /// Errors: those of reading and decoding the records.
  Status Recover(const store::Store& store);
  Reply Run(const JobCommand& command);
  void Step(core::JobMachine::Room room);
  /// Publishes a message as part of the open frame. The events of queues are published this way
  /// too.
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
  /// Returns an error if it is known in advance that no run of the job can succeed.
  [[nodiscard]] Status CheckTarget(const core::Job& job) const;
  [[nodiscard]] std::vector<core::JobWarning> WarningsOf(const core::Job& job) const;

  const JobOptions& options_;
  const core::TaskLimits& limits_;
  MessageLane& messages_;
  const LaneContext context_;
  core::JobMachine machine_;
  /// Whether jobs are scheduled by the engine's time instead of the wall clock. Earlier releases
  /// did this, and wrote version 1 of the job progress record. The flag is set if recovery finds
  /// such records while the engine's time is far ahead of the clock. The jobs then keep their
  /// stored times until one of them runs or is changed.
  bool uses_engine_time_ = false;
  bool has_progressed_ = false;
};

}  // namespace sluice::engine
