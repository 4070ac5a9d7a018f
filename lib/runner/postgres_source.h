// SPDX-License-Identifier: Apache-2.0
#pragma once

// A table in PostgreSQL as a source. A transaction locks a batch of rows, and deletes them when the
// host settles them. The table is the only state, so several runs can share it.
//
// Threading: the thread of the host. Failure: a lost connection is retried, and its rows are read
// again. Other errors end the run.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "env/backoff.h"
#include "env/monotonic_clock.h"
#include "env/warnings.h"
#include "runner/options.h"
#include "runner/outbox_table.h"
#include "runner/record_source.h"
#include "sluice/env/system.h"

namespace sluice::runner {

class PostgresSource final : public RecordSource {
 public:
  /// Connects, and checks the table. Errors name the cause.
  static StatusOr<std::unique_ptr<PostgresSource>> Make(const RunnerOptions& options,
                                                        std::function<void(std::string_view)> warn);

  [[nodiscard]] std::string default_task_id() const override { return table_.default_task_id(); }
  Status Seek(const SourcePosition& position) override;
  StatusOr<Outcome> Next(Duration timeout, Record* record) override;
  [[nodiscard]] SourcePosition position() override { return {.offset = next_offset_}; }
  void Return(const SourcePosition& begin) override { held_.erase(begin.offset); }
  void Settle(const SourcePosition& position) override;
  [[nodiscard]] Unsettled unsettled() const override;
  [[nodiscard]] bool is_full() const override;
  Status Close() override { return failure_; }

 private:
  PostgresSource(const RunnerOptions& options, std::function<void(std::string_view)> warn);

  Status Connect();
  Status Fetch();
  [[nodiscard]] std::vector<std::string> KeysBefore(std::uint64_t offset) const;
  /// The transaction is over. An error also closes the connection.
  void EndTransaction(const Status& status);

  const PostgresOptions options_;
  const bool stops_when_empty_;
  const postgres::Login login_;
  const std::atomic<bool> is_cancelled_ = false;  // calls end by their timeout
  env::Warnings warnings_;
  env::SystemRandom random_;
  env::Backoff backoff_;
  std::unique_ptr<postgres::Connection> connection_;
  OutboxTable table_;
  Status failure_;
  env::MonotonicTime fetch_at_;
  std::int64_t rows_wanted_ = options_.batch_rows;
  std::uint64_t next_offset_ = 0;

  // Of the transaction.
  std::optional<env::MonotonicTime> began_;
  OutboxTable::Rows rows_;
  std::size_t next_row_ = 0;
  std::map<std::uint64_t, std::string> held_;  // the keys of the rows that the host has, by offset
};

}  // namespace sluice::runner
