// SPDX-License-Identifier: Apache-2.0
#pragma once

// The main loop of `sluice sink`: reads records, writes them to the sink, checkpoints and commits.
//
// Exactly-once delivery depends on this order:
//  1. Flush the writer.
//  2. Save the source position and the batch of staged tasks in one checkpoint.
//  3. Commit the batch, that is, create its tasks, while the next batch is being read.
// The checkpoint of the next batch is written during this commit but published only after it, so
// that at most one batch is uncommitted. After a restart the batch of the latest checkpoint is
// committed before any record is read. Some of its tasks may already exist; their names identify
// them.
//
// A batch is closed early when it reaches half of its limits, and the first one earlier still,
// because no commit runs beside it. While one batch is full and another waits, nothing is read.
// Input of any size is therefore processed in bounded memory.
//
// A source that must confirm its records (a subscription) is notified when their tasks are created
// and the checkpoint that contains them, if there are checkpoints, is durable. This happens at each
// checkpoint, early when the source has many unsettled records, and, without checkpoints, whenever
// there is nothing to read.
//
// RunState decides what becomes of a failed record, and what each ending finishes. No checkpoint
// covers a record that is open or held. With exactly-once delivery a batch is in a checkpoint
// before the service sees it; if the service refuses all of the first one, that checkpoint is
// replaced by the position before the batch.
//
// Threading: Run on one thread; Stop and stats from any. Commits run on a thread of the loop.
// Failure: the first error ends the run. The next start completes an interrupted commit.

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sink_runner/run/checkpoint_store.h"
#include "sink_runner/run/sink_port.h"
#include "sink_runner/sources/record_source.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

using SteadyTime = std::chrono::steady_clock::time_point;

/// The components of a run. The loop does not own them.
struct RunParts {
  RunState* state = nullptr;  // the one that `sink` reports to
  RecordSource* source = nullptr;
  SinkPort* sink = nullptr;
  CheckpointStore* checkpoints = nullptr;  // null: no restarts; only without batches
  std::string job;                         // identifies the run that the checkpoints belong to
  std::chrono::milliseconds interval{10'000};
  std::function<SteadyTime()> now;
  std::function<void()> on_poll;  // called often, also while the run waits; may call Stop
  std::function<void(std::string_view)> warn = [](std::string_view /*text*/) {};
  /// The simulator has no threads, so it defers each commit until the loop asks for the result.
  std::launch commit_launch = std::launch::async;
};

/// The progress of a run. May be read from any thread.
struct RunStats {
  std::atomic<std::uint64_t> records{0};
  std::atomic<std::uint64_t> bad_records{0};  // see RunState
  std::atomic<std::uint64_t> blank_lines{0};  // skipped
  std::atomic<std::uint64_t> tombstones{0};   // skipped
  std::atomic<std::uint64_t> duplicates{0};   // redelivered after they were settled
  // These three are RecordSource::InputBytes.
  std::atomic<std::uint64_t> total_bytes{0};
  std::atomic<std::uint64_t> resumed_bytes{0};
  std::atomic<std::uint64_t> read_bytes{0};
  std::atomic<std::uint64_t> checkpoints{0};
  std::atomic<std::uint64_t> commits{0};
  std::atomic<std::uint64_t> early_checkpoints{0};
  std::atomic<std::uint64_t> waits_for_commit{0};
  /// The run has read its input to the end, and was not cut short by a stop.
  std::atomic<bool> has_reached_end{false};
  /// The run has not finished all that a pipe has delivered.
  std::atomic<bool> has_abandoned_records{false};
  /// When the stop came, the writer of a pipe was ahead of the sink, and so may have had more to
  /// send.
  std::atomic<bool> was_input_waiting{false};
  /// When this run wrote its last checkpoint; the epoch before the first.
  std::atomic<SteadyTime> last_checkpoint{SteadyTime()};
};

class RunLoop {
 public:
  explicit RunLoop(RunParts parts);
  RunLoop(const RunLoop&) = delete;
  RunLoop& operator=(const RunLoop&) = delete;
  ~RunLoop();

  /// Runs until the end of the input or `Stop`, then checkpoints and commits everything that was
  /// read. Errors: those of source, sink and checkpoint store; FAILED_PRECONDITION for the
  /// checkpoint of another job.
  Status Run();

  /// Ends the run as the table in run_state.cc says. Run returns after its last commit.
  void Stop() { is_stopping_.store(true, std::memory_order_relaxed); }

  [[nodiscard]] const RunStats& stats() const { return stats_; }

 private:
  Status RunToEnd();
  void ReportUnfinishedPipe();
  void ReportUnfinishedFiles();
  void SaveFinishedCommit();
  Status WithdrawRefusedBatch(const Status& refusal);
  Status Restore();
  Status ReadAll();
  /// Returns what the source has delivered within the timeout, if anything.
  RecordSource::Outcome ReadOne(Duration timeout);
  /// Passes on what has changed: a stop to the run's state, and its decisions to the source.
  void Review();
  /// Lets the sink send and process results, and then reviews.
  void Poll();
  /// Polls, and waits for results until the condition holds.
  template <typename Condition>
  void PollUntil(const Condition& is_met);
  /// Settles what a rationed source has delivered, and decides how much more it may lease.
  Status Ration();
  Status Finish();
  Status MaybeCheckpoint(bool is_idle);
  Status Checkpoint();
  Status FinishCommit();  // waits for the running commit and starts the next
  Status PollCommit();    // the same, if the running commit is complete
  Status SaveWithoutBatch(SourcePosition position);
  void OnPublished();
  Status Write(std::unique_ptr<Batch> batch, SourcePosition position);  // sets `written_`
  Status CommitWritten();

  /// A batch and the source position after its records.
  struct Part {
    std::unique_ptr<Batch> batch;
    SourcePosition position;
  };

  RunParts parts_;
  RunStats stats_;
  RunState& state_;
  std::atomic<bool> is_stopping_{false};
  std::uint64_t next_id_ = 1;
  SteadyTime interval_began_;
  bool has_uncommitted_batch_ = false;  // the latest checkpoint contains a batch
  bool is_first_batch_ = true;
  bool has_drained_ = false;
  bool has_reported_held_ = false;
  std::string last_place_;  // of the last record that was read
  std::optional<SourcePosition> saved_position_;
  SourcePosition position_before_commit_;  // where the records of `committing_` begin
  std::string state_memory_;               // buffer of the last encoded batch, for reuse
  std::optional<Part> written_;            // its checkpoint is written but not published
  std::optional<Part> committing_;         // the batch of `commit_`
  std::future<Status> commit_;
};

}  // namespace sluice::sink_runner
