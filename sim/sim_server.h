// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server as a simulated process: the production lane, log and recovery on a simulated disk and
// a model store. Each operation that waits in production is an event with a random duration. The
// process can be killed between any two events and, by a disk fault, within any write.

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/lane/lane.h"
#include "engine/recovery/recovery.h"
#include "engine/space/compactor.h"
#include "engine/space/eraser.h"
#include "env/sim/file_system.h"
#include "log/log.h"
#include "sim/event_loop.h"
#include "sim/process.h"
#include "sim/random.h"
#include "sim/sabotage.h"
#include "sim/sized_disk.h"
#include "sim/work_accounts.h"
#include "sluice/env/clock.h"
#include "store/model_store.h"

namespace sluice::sim {

/// Random options of a run. Limits are small, so that rare code paths are frequent.
struct ServerOptions {
  engine::LaneOptions lane;
  log::Options log;
  double store_cold_fraction = 0;
  Duration sync_time_max;
  /// The longest time between the decision on a reply and its delivery.
  Duration answer_delay_max;
  /// The part of that time which can count against the lease of a delivered message. The rest is
  /// time in which the owner of a cluster knows that it has no journal.
  Duration lease_loss_max;
  Duration apply_time_max;
  Duration read_time_max;
  bool is_power_cut_survivable = true;  // false: the process is only killed (Durability::kOs)
  Sabotage sabotage = Sabotage::kNone;
  bool has_erasures = false;
  /// As engine::Options::free_bytes_reserve. If it is zero, the server does not watch its disk.
  std::uint64_t reserve_bytes = 0;

  static ServerOptions Draw(Random& random);
  /// Sets a reserve that a few large tasks can spend, and shrinks what depends on it.
  void ScaleForFullDisk(Random& random);
};

/// Who gets what a server sends. Attempts and pushes end with FinishAttempt and FinishPush.
struct Receivers {
  std::function<void(core::StartAttempt)> on_attempt;
  std::function<void(core::StartPush)> on_push;
  engine::EndObserver on_end;
  std::function<void(const core::JobWarning&)> on_job_warning;
};

/// The clock of the log.
class LoopClock final : public env::Clock {
 public:
  explicit LoopClock(const EventLoop& loop) : loop_(loop) {}
  [[nodiscard]] Time Now() const override { return loop_.now(); }
  [[nodiscard]] Duration RealTimeUntil(Time) const override { return absl::ZeroDuration(); }

 private:
  const EventLoop& loop_;
};

class SimServer : private engine::LaneHost {
 public:
  SimServer(EventLoop& loop, Random& random, const ServerOptions& options,
            const Receivers& receivers);
  ~SimServer() override;

  /// Called when the process ended by itself, after a disk fault or an armed power cut.
  void set_on_exit(std::function<void()> on_exit) { on_exit_ = std::move(on_exit); }

  /// Recovers and starts serving. Errors: those of recovery.
  virtual Status Start();
  /// Whether the server is a standby that could take over.
  [[nodiscard]] virtual bool is_following() const { return false; }
  [[nodiscard]] bool is_running() const { return lane_ != nullptr; }

  /// Kills the process. A power cut also loses all data that was not synced.
  virtual void Kill(bool is_power_cut);
  /// Cuts the power at a random one of the next disk operations.
  void ArmPowerCut(std::uint64_t within_operations);
  /// Fails a random one of the next calls of this operation.
  void ArmDiskFault(env::SimOperation operation, std::uint64_t within_calls);

  /// Sets the wall clock of this process ahead. The monotonic clock is unaffected.
  void SetClockAhead(Duration ahead);

  /// Has another program fill the disk, except for the reserve file, `bytes` and what the server is
  /// about to write. Without a number, that program leaves. Requires: a reserve.
  void LeaveFree(std::optional<std::uint64_t> bytes);
  /// Has another program take all free space, now and again and again, until LeaveFree.
  void TakeAllSpace();
  /// Like TakeAllSpace, but the reserve file is lost too, so that writes have to wait.
  void LoseReserveFile();
  [[nodiscard]] const SizedDisk& disk() const { return sized_disk_; }
  [[nodiscard]] std::uint64_t waits_for_space() const { return waits_for_space_; }

  /// Erases some data, as erasing a key does. `number` must increase with each call.
  void Erase(std::uint64_t number);
  /// Has the lane write a frame, as the heartbeats of a cluster do. Does nothing on a standby.
  void RequestFrame();
  [[nodiscard]] bool has_pending_erasure() const {
    return engine::ReadPendingErasure(store_)->has_value();
  }
  [[nodiscard]] std::uint64_t sweeps() const { return sweeps_; }
  [[nodiscard]] std::uint64_t crashes_in_sweep() const { return crashes_in_sweep_; }

  /// Requires: is_running(). `done` is not called if the process ends first.
  void Submit(engine::Command command, engine::Done done);
  /// Require: the process that started it still runs.
  void FinishAttempt(core::AttemptId id, core::AttemptOutcome outcome);
  void FinishPush(core::PushId id, core::PushOutcome outcome);

  [[nodiscard]] const ServerOptions& options() const { return options_; }
  /// Whether compaction finds any message that it must keep. Requires: the process runs.
  [[nodiscard]] bool HasLiveMessages();
  /// Segments whose messages were moved, and crashes before such a segment was deleted.
  [[nodiscard]] std::uint64_t evacuated_segments() const { return evacuated_segments_; }
  [[nodiscard]] std::uint64_t crashes_in_compaction() const { return crashes_in_compaction_; }
  [[nodiscard]] const store::Store& store() const { return store_; }
  /// Commands that had to wait for a read from the store, over all processes.
  [[nodiscard]] std::uint64_t cold_commands() const {
    return cold_commands_ + (lane_ ? lane_->task_stats().commands_cold : 0);
  }

 protected:
  struct LoggedFrame {
    engine::Frame frame;
    std::vector<engine::LogLocation> places;
    log::Position position = log::kBeginning;
  };

  /// The two steps of Start.
  StatusOr<engine::Recovered> RecoverData();
  Status StartLane(const engine::Checkpoint& checkpoint);
  /// Makes the frame durable, tells the lane, and calls ApplyLater.
  virtual void AppendFrame(const engine::Frame& frame);
  /// Lets a standby store the frames that it has, and look at its disk.
  virtual void SyncReplica() {}
  /// The size of a frame that the journal has not accepted yet. The lane does not count its
  /// messages.
  [[nodiscard]] virtual std::uint64_t unlogged_bytes() const { return 0; }
  /// Whether the next start may replay more than the reserve file covers, as a node's may after a
  /// power cut. The other program then waits for that start.
  [[nodiscard]] virtual bool IsReplayUnknown() const { return false; }
  void ApplyLater(LoggedFrame logged);
  /// Compacts the log. The flush is partial, so a crash can interrupt the work at any batch.
  Status FlushAndCompact();
  void Round();
  void Exit();
  /// Calls `retry` later, as env::SpaceReserve::Await does. A write may have to wait only while the
  /// reserve file is lost.
  void AwaitSpace(std::function<void()> retry);

  [[nodiscard]] bool is_exiting() const { return is_exiting_; }
  [[nodiscard]] Process& process() { return process_; }
  [[nodiscard]] log::Log& local_log() { return *log_; }
  [[nodiscard]] store::ModelStore& model_store() { return store_; }
  [[nodiscard]] engine::Lane& lane() { return *lane_; }

 private:
  void Commit(engine::Frame frame) override;
  void Read(engine::ReadRequest request) override;
  void StartAttempt(core::StartAttempt attempt) override;
  void StartPush(core::StartPush push) override;
  void OnJobWarning(const core::JobWarning& warning) override {
    if (receivers_.on_job_warning) receivers_.on_job_warning(warning);
  }
  void OnWorkRemoved(const core::Removal& removal) override;
  void OnUnreadableMessages(const engine::UnreadableMessages& messages) override;

  void SyncFrame(const LoggedFrame& logged);
  void ApplyNext();
  engine::DiskSpace ReportRoom();
  [[nodiscard]] std::uint64_t unwritten_bytes() const;
  void RepeatTakingSpace();
  void WatchSpace();
  void WatchSpaceSoon();
  void StartEraser();
  void StepEraserSoon();
  void CheckErasedData();
  [[nodiscard]] Duration clock_offset() const {
    const bool is_ignored = options_.sabotage == Sabotage::kIgnoreSetBack;
    return clock_ahead_ +
           std::max(loop_.clock_error(), is_ignored ? Duration() : -absl::InfiniteDuration());
  }
  [[nodiscard]] env::ClockReading ReadClock() const {
    return {loop_.now() + clock_offset(), loop_.now() - absl::UnixEpoch()};
  }
  void RoundSoon();
  void ArmTimer();

  EventLoop& loop_;
  Random& random_;
  const ServerOptions options_;
  const Receivers& receivers_;
  std::function<void()> on_exit_;

  Process process_;
  const LoopClock clock_;
  env::SimFileSystem disk_;
  store::ModelStore store_;
  SizedDisk sized_disk_;
  bool is_all_space_taken_ = false;
  bool is_reserve_file_lost_ = false;
  std::uint64_t waits_for_space_ = 0;
  std::shared_ptr<log::Log> log_;
  std::unique_ptr<engine::Lane> lane_;
  std::deque<LoggedFrame> to_apply_;
  WorkAccounts accounts_;
  std::unique_ptr<engine::Compactor> compactor_;
  std::unique_ptr<engine::Eraser> eraser_;  // null in a run without erasures
  std::uint64_t sweeps_ = 0;
  std::uint64_t crashes_in_sweep_ = 0;
  bool has_unflushed_moves_ = false;
  std::uint64_t evacuated_segments_ = 0;
  std::uint64_t crashes_in_compaction_ = 0;
  Duration clock_ahead_;
  Time timer_at_ = absl::InfiniteFuture();
  static constexpr std::uint64_t kRoundsPerVerification = 4;  // every round costs a third more
  std::uint64_t rounds_ = 0;
  bool is_round_posted_ = false;
  bool is_sync_pending_ = false;
  Time seal_at_ = absl::InfiniteFuture();  // from then on, the log counts as idle
  bool is_exiting_ = false;
  bool has_directory_ = false;
  std::uint64_t cold_commands_ = 0;  // of earlier processes
};

}  // namespace sluice::sim
