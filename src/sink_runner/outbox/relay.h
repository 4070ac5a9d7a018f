// SPDX-License-Identifier: Apache-2.0
#pragma once

// The main loop of `sluice sink` for a table in PostgreSQL. Unlike a file, a table cannot be read
// again, and an application uses it at the same time. The loop therefore has its own rules:
//
//  1. A row is deleted only by a transaction that has locked it, and only if the task or the dead
//     letter of this version of the row is durable, or if the policy has dropped it.
//  2. A transaction locks a batch, which keeps other runs away from it. It commits after two
//     seconds at the latest, and the run remembers the unfinished rows by their keys. Once such a
//     row is done, a later transaction locks it again, and deletes it if it is still the same.
//  3. A create is sent only while its row is locked. For a retry, or for a create that has waited
//     for its key, a later transaction locks the row again. If the row has changed or is gone by
//     then, the create is withdrawn, together with those that wait behind it, and the rows are read
//     again.
//  4. For an ordered queue, rows are started only by a search that begins at the oldest row and
//     ends at the first row that another transaction has locked. Every run therefore creates a task
//     only after the earlier ones of its key exist, and the names remove what two runs both send.
//     No run has to be elected: whichever locks the oldest row is the active one.
//  5. The startup guard holds failed rows until a task exists, and again after each change of a
//     column that the templates use. Held rows stay in the table and are skipped. They are read
//     again when the guard ends, and from time to time, in case someone has corrected the cause.
//
// The table is the only state, so several runs can share it.
//
// Threading: Run on one thread; stats from any.
// Failure: after the first error, the run finishes the rows that it has begun, and ends.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/backoff.h"
#include "env/warnings.h"
#include "sink_runner/mapping/advice.h"
#include "sink_runner/options/options.h"
#include "sink_runner/outbox/known_rows.h"
#include "sink_runner/outbox/reader.h"
#include "sink_runner/outbox/row_mapper.h"
#include "sink_runner/outbox/row_order.h"
#include "sink_runner/run/failed_records.h"
#include "sink_runner/run/record_writer.h"
#include "sink_runner/run/run_loop.h"

namespace sluice::sink_runner {

class OutboxRelay {
 public:
  /// Connects to the database, and checks the table and the options. `metrics` must outlive the
  /// relay. `warn` receives warnings, on any thread.
  static StatusOr<std::unique_ptr<OutboxRelay>> Open(const RunnerOptions& options,
                                                     sink::MetricRegistry* metrics,
                                                     const env::Warnings::Receiver& warn,
                                                     FailedRecords::TopicCheck check_topic);

  /// Runs until `is_stopped` returns true, or with until-empty until the table has no further rows.
  /// Errors: also FAILED_PRECONDITION if rows are held at the end.
  Status Run(const std::function<bool()>& is_stopped);

  [[nodiscard]] const RunStats& stats() const { return stats_; }

 private:
  using State = KnownRows::State;
  struct Gauges {
    std::atomic<std::int64_t> creating{0};
    std::atomic<std::int64_t> held{0};
    std::atomic<std::int64_t> is_down{0};
  };

  OutboxRelay(const RunnerOptions& options, const env::Warnings::Receiver& warn);

  Status Loop(const std::function<bool()>& is_stopped);
  Status AdoptTable();
  void PollFailedRows();
  /// Requires: no transaction, because it may ask the server.
  Status UpdateOrder();
  /// The rows for the next transaction, if there is a reason for one.
  [[nodiscard]] std::optional<RowSelection> SelectRows() const;
  /// These return whether there was anything to do.
  StatusOr<bool> BeginTransaction();
  StatusOr<bool> ContinueTransaction();
  void TakeKnownRows(RowSelection selection, OutboxBatch batch);
  void TakeFoundRows(const RowSelection& selection, OutboxBatch batch);
  void Start(OutboxRow& read);
  StatusOr<bool> MaySend(const RecordId& id);
  /// Returns false if the outcome is not that of a withdrawn create.
  bool TakeBackWithdrawn(const std::string& key, const sink::CreateOutcome& outcome);
  [[nodiscard]] bool IsRefusal(const sink::Failure& failure) const;
  void OnResult(const RecordId& id, const TaskTemplate::Task& task,
                const sink::CreateOutcome& outcome);
  void OnFailed(const std::string& key, const TaskTemplate::Task* task, const sink::Failure& cause);
  void Hold(KnownRows::Row& row, std::string reason);
  void ReviewHeldRows();
  void Fail(const Status& failure);
  [[nodiscard]] Status HeldRowsError() const;

  /// For how long no open row has had a result.
  [[nodiscard]] env::MonotonicTime::duration silence() const;
  /// How many more rows may be open.
  [[nodiscard]] std::int64_t room() const;
  /// Whether the transaction should stay open for the results of its rows.
  [[nodiscard]] bool awaits_results() const;
  [[nodiscard]] bool is_over() const;

  const RunnerOptions options_;
  const env::Warnings::Receiver warn_;
  env::Warnings held_warnings_;
  UntypedJsonWarning untyped_json_;
  RowOrder order_;
  RunStats stats_;
  const std::shared_ptr<Gauges> gauges_ = std::make_shared<Gauges>();
  std::unique_ptr<OutboxReader> reader_;
  std::optional<RowMapper> mapper_;
  std::unique_ptr<FailedRecords> failed_rows_;  // null with the policy `fail`
  std::unique_ptr<RecordWriter> writer_;
  std::function<StatusOr<bool>()> read_order_;  // of the queue
  std::function<bool()> do_creates_work_;

  env::MonotonicTime now_;  // of the current turn of the loop
  KnownRows known_;
  std::string definition_;  // of the table, as `mapper_` knows it
  int definitions_ = 0;     // counts the changes of its inputs
  std::int64_t rows_wanted_;
  env::MonotonicTime scan_at_;    // the next search for new rows
  env::MonotonicTime relock_at_;  // the next transaction for known rows
  env::MonotonicTime last_result_;
  bool was_withdrawn_ = false;  // the create of the last result
  bool has_task_ = false;
  bool is_exhausted_ = false;  // with until-empty: a search has found nothing
  bool is_ending_ = false;     // after a stop or a failure: no row is started
  Status failure_;

  bool is_guarding_ = false;
  std::optional<env::MonotonicTime> held_since_;
  env::MonotonicTime release_at_;  // when the held rows are read again
  int releases_ = 0;
  std::string held_reason_;  // of the last row

  // Of the transaction.
  std::optional<env::MonotonicTime> began_;
  bool has_locks_ = false;     // in this turn of the loop, as far as the run can tell
  bool has_relocked_ = false;  // it has locked rows that were open before
  std::vector<OutboxRow> batch_;
  std::size_t next_row_ = 0;
};

}  // namespace sluice::sink_runner
