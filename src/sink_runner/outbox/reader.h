// SPDX-License-Identifier: Apache-2.0
#pragma once

// A run's connection to its table. It reconnects with backoff, and checks the table again whenever
// its definition may have changed, so that a migration has the same result as at startup.
//
// Threading: one thread; calls block.
// Failure: an error ends the run. A failure that is retried is a warning, and ends the transaction.

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/backoff.h"
#include "env/warnings.h"
#include "sink_runner/options/options.h"
#include "sink_runner/outbox/table.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/system.h"

namespace sluice::sink_runner {

class OutboxReader {
 public:
  /// Connects, and checks the table. Errors name the cause.
  static StatusOr<std::unique_ptr<OutboxReader>> Open(const RunnerOptions& options,
                                                      env::Warnings::Receiver warn);

  /// Begins a transaction, and locks rows that fit `table()`. Without a result, there is no
  /// transaction, and the call may be repeated at `retry_at()`.
  StatusOr<std::optional<OutboxBatch>> Lock(const RowSelection& selection);
  /// Ends the transaction. Returns false if the rows may still exist.
  StatusOr<bool> DeleteAndCommit(const std::vector<std::string_view>& keys);

  /// False if the database seems to have ended the transaction. Requires: Lock has begun one.
  [[nodiscard]] bool HasLocks() const { return connection_->IsQuiet(); }

  [[nodiscard]] const OutboxTable& table() const { return table_; }
  [[nodiscard]] env::MonotonicTime retry_at() const { return retry_at_; }
  /// Whether the last transaction has failed.
  [[nodiscard]] bool is_down() const { return is_down_; }

  /// Is the same for a row in every run, also after a failover of the database. It differs for any
  /// other row, for a later version of the row, and after a column was dropped.
  [[nodiscard]] std::string IdentityOf(const OutboxRow& row) const;
  /// Among rows with the same key, identifies one even if a column has been dropped. It
  /// differs after a new connection, since a database that has lost commits reuses their numbers.
  [[nodiscard]] std::size_t VersionOf(const OutboxRow& row) const;

 private:
  OutboxReader(const RunnerOptions& options, env::Warnings::Receiver warn);

  Status Connect();
  /// Requires a transaction. Returns whether the definition has changed.
  StatusOr<bool> Inspect();
  StatusOr<bool> InspectInOwnTransaction();
  StatusOr<std::optional<OutboxBatch>> TryLock(const RowSelection& selection, bool is_one_by_one);
  /// Whether the last statement timed out waiting for another transaction's lock.
  [[nodiscard]] bool is_table_locked() const;
  /// Schedules a retry if `status` allows one, and otherwise returns it.
  Status Recover(const Status& status);

  const std::string table_name_;
  const bool key_grows_;
  const bool stops_when_empty_;
  const postgres::Login login_;
  const std::atomic<bool> is_cancelled_ = false;  // calls end by their timeout
  env::Warnings warnings_;
  env::SystemRandom random_;
  env::Backoff backoff_;
  std::unique_ptr<postgres::Connection> connection_;
  std::uint64_t connections_ = 0;
  OutboxTable table_;
  std::string fingerprint_;  // of `table_`, if a transaction on it has inspected it
  std::string system_id_;
  env::MonotonicTime inspect_at_;
  env::MonotonicTime retry_at_;
  bool is_down_ = false;
};

}  // namespace sluice::sink_runner
