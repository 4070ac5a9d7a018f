// SPDX-License-Identifier: Apache-2.0
#pragma once

// A lane runs the state machines of tasks (task_lane.h), messages (message_lane.h) and jobs
// (job_lane.h). This class has what they share: the open frame, the time, the replies and
// attempts that wait for a frame, the reads, and the refusal of new work when space is low.
//
// Nothing leaves before it is durable (ARCHITECTURE.md, rule 2): replies, attempts and deliveries
// wait in the outbox for the frame that they depend on. Reads of cold data change nothing outside
// and go at once.
//
// At most one frame is being committed. What is computed meanwhile goes into the next one, which
// is group commit.
//
// A lane owns no thread and never waits: the engine drives it from one thread, the simulator from
// its event loop, by the same calls. Each call brings a reading of the clock, from which the lane
// derives the engine's time (engine_time.h).
//
// Threading: one thread. Ownership: store and host outlive the lane.

#include <cstdint>
#include <optional>
#include <string>

#include "core/messages/machine.h"
#include "core/tasks/machine.h"
#include "engine/commands.h"
#include "engine/lane/engine_time.h"
#include "engine/lane/job_lane.h"
#include "engine/lane/lane_context.h"
#include "engine/lane/lane_host.h"
#include "engine/lane/message_lane.h"
#include "engine/lane/outbox.h"
#include "engine/lane/pending_reads.h"
#include "engine/lane/task_lane.h"
#include "engine/ledger/store_ledger.h"
#include "engine/records/checkpoint.h"
#include "sluice/env/clock.h"
#include "sluice/status.h"

namespace sluice::engine {

struct LaneOptions {
  core::TaskLimits limits;
  core::MessageLimits message_limits;
  std::size_t task_cache_bytes = 16u << 20;
  std::size_t message_cache_bytes = 64u << 20;
  /// A frame of this size takes no more commands until it is closed.
  std::size_t frame_bytes_soft_max = 8u << 20;
  /// Pending reads; above it no more commands are taken.
  std::size_t reads_max = 10'000;
  /// Changes not yet in the store; above it new work is refused.
  std::size_t overlay_bytes_max = 256u << 20;
  /// The clock is moved by hand, and never wrong.
  bool is_time_virtual = false;
  std::uint64_t random_seed = 0;
  bool names_space_holders = false;  // as in engine::Options
  JobOptions jobs = {};
};

class Lane {
 public:
  Lane(const LaneOptions& options, const store::Store& store, LaneHost& host);
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;

  /// Loads the state that is kept in memory from the store, which must hold everything that the
  /// log holds, and starts the machines. Errors: those of the records.
  Status Recover(const Checkpoint& checkpoint, const env::ClockReading& clock);

  /// Runs one command; `done` is called when its reply may leave. Requires: WantsCommands().
  /// May move from `command` and `done`.
  void Handle(Command&& command, Done&& done, const env::ClockReading& clock);
  /// False while the open frame or the pending reads are full: leave commands in the inbox.
  [[nodiscard]] bool WantsCommands() const;
  /// The size of the records and messages in the open frame, and what it may still take.
  [[nodiscard]] std::size_t open_frame_bytes() const {
    return overlay_.open_frame_bytes() + messages_.open_frame_bytes();
  }
  [[nodiscard]] std::size_t frame_bytes_left() const;

  /// Makes sure that there is another frame, even if nothing changes.
  void RequestFrame();
  /// Writes a record of neither machine, and calls `done` when it is durable.
  void PutRecord(std::string key, std::string value, Outbox::Action done);

  /// The frame is durable. What waited for it leaves in the next FinishRound.
  void OnCommitted(FrameNumber frame);
  /// The store has the frame and all before it.
  void OnApplied(FrameNumber frame);
  void OnRead(ReadResult result, const env::ClockReading& clock);
  void OnAttemptFinished(core::AttemptId id, const core::AttemptOutcome& outcome,
                         const env::ClockReading& clock);
  void OnPushFinished(core::PushId id, const core::PushOutcome& outcome,
                      const env::ClockReading& clock);

  /// Ends a round: does what is due, requests reads, and sends the replies and attempts that are
  /// durable. With `may_close`, it then closes the frame if there is one to close. (Closing it
  /// before the replies go would keep the disk busier with smaller frames; on two cores that cost
  /// more than it gained.)
  void FinishRound(const env::ClockReading& clock, bool may_close = true);
  /// Hands the open frame to the host. Requires: has_frame_to_close().
  void CloseFrame();
  /// False while no client, target or receiver waits for the open frame.
  [[nodiscard]] bool is_open_frame_awaited() const { return outbox_.is_open_frame_awaited(); }
  /// True while a closed frame is not committed yet.
  [[nodiscard]] bool is_committing() const { return committed_ != closed_; }
  /// True when a frame could be closed.
  [[nodiscard]] bool has_frame_to_close() const {
    return !is_committing() && !overlay_.is_open_frame_empty();
  }
  /// When FinishRound must be called next if nothing else happens, by the clock.
  [[nodiscard]] Time NextDeadline() const;

  /// While set, new work is refused with RESOURCE_EXHAUSTED (rule 5: full disk).
  void set_is_space_low(bool is_low) { is_space_low_ = is_low; }
  void set_space_holders(std::string holders) { space_holders_ = std::move(holders); }
  [[nodiscard]] TaskHistory& history() { return tasks_.history(); }

  /// Nothing is sent before StartDispatch, other than attempts that a command asks for.
  void HoldDispatch();
  void StartDispatch(const env::ClockReading& clock);
  /// Before a hand-over. From now on, the lane starts only requests that will most likely end
  /// within a second, or without `sends_quick` none at all.
  void WindDown(bool sends_quick);
  /// Whether an attempt or push is still open that was so at the last WindDown.
  [[nodiscard]] bool HasAwaitedRequests() const;
  /// Whether an open attempt or push began less than `age` ago.
  [[nodiscard]] bool HasRequestsYoungerThan(Duration age) const;
  /// Whether any attempt or push waits for its outcome.
  [[nodiscard]] bool has_open_requests() const {
    return in_flight() > 0 || messages_.machine().has_open_pushes();
  }
  /// Holds dispatch permanently and ends background work, for a graceful stop.
  void StopDispatch();
  /// Fails the pulls that wait for messages with UNAVAILABLE, or after WindDown replies without
  /// messages. Requires: no round follows.
  void EndWaitingPulls() { messages_.EndWaitingPulls(wound_down_at_.has_value()); }
  void set_end_observer(EndObserver observer) { tasks_.set_end_observer(std::move(observer)); }

  /// Checks the invariants of the three machines. Slow; for tests and the simulator.
  [[nodiscard]] Status Verify() const {
    SLUICE_RETURN_IF_ERROR(tasks_.machine().Verify());
    SLUICE_RETURN_IF_ERROR(messages_.machine().Verify());
    return jobs_.machine().Verify();
  }

  /// True when everything computed is durable and applied and nothing waits.
  [[nodiscard]] bool is_idle() const;
  /// Commands handled since the start of the process.
  [[nodiscard]] std::uint64_t command_count() const { return command_count_; }
  [[nodiscard]] const TaskStats& task_stats() const { return tasks_.stats(); }
  [[nodiscard]] const MessageStats& message_stats() const { return messages_.stats(); }
  [[nodiscard]] std::size_t overlay_keys() const { return overlay_.key_count(); }
  [[nodiscard]] std::int32_t in_flight() const {
    return tasks_.machine().in_flight() + jobs_.machine().in_flight();
  }
  [[nodiscard]] const core::DeadLetterStats& dead_letter_stats() const {
    return tasks_.machine().dead_letter_stats();
  }
  /// Requires: `kind` is not kTopicMessage, since such messages wait in no backlog.
  [[nodiscard]] core::WorkBalance Balance(core::WorkKind kind) const;
  /// The engine's time.
  [[nodiscard]] Time now() const { return time_.now(); }
  [[nodiscard]] const EngineTime& time() const { return time_; }

 private:
  [[nodiscard]] core::StartRange OpenRequestStarts() const;
  /// Brings the engine's time up to date and notices a stall; the first step of every call that
  /// gets a clock.
  void Observe(const env::ClockReading& clock);
  /// Whether nothing can leave the lane, because its node has no lease or a commit does not end.
  [[nodiscard]] bool IsStalled(const env::ClockReading& clock) const;
  /// Begins the id blocks of this process, as soon as the cluster's format has them.
  void BeginIdsIfAllowed(const env::ClockReading& clock);
  void BeginIds(std::uint64_t stored_next_id, const env::ClockReading& clock);
  [[nodiscard]] bool has_id_blocks() const { return messages_.machine().next_id() != 0; }
  bool IsRefusedForSpace(const Command& command, Status* status) const;
  [[nodiscard]] core::JobMachine::Room RoomForJobs() const;
  [[nodiscard]] Checkpoint CheckpointNow() const;

  const LaneOptions options_;
  const store::Store& store_;
  LaneHost& host_;
  StoreLedger ledger_;
  Overlay& overlay_;  // the ledger's, which both halves write to
  EngineTime time_;
  PendingReads reads_;
  Outbox outbox_;
  TaskLane tasks_;
  MessageLane messages_;
  JobLane jobs_;
  bool are_jobs_held_ = false;
  std::optional<Time> wound_down_at_;
  bool was_held_ = false;  // before the first WindDown
  bool is_stopping_ = false;

  std::uint64_t generated_id_key_ = 0;
  std::uint64_t epoch_ = 0;
  core::Sequence closed_sequence_ = 0;  // the next task sequence when the last frame was closed
  bool is_space_low_ = false;
  std::string space_holders_;

  FrameNumber closed_ = 0;     // last frame handed to Commit
  FrameNumber committed_ = 0;  // last frame known to be durable
  FrameNumber applied_ = 0;    // last frame known to be in the store
  Time closed_at_;             // when `closed_` was handed to Commit
  std::uint64_t command_count_ = 0;
};

}  // namespace sluice::engine
