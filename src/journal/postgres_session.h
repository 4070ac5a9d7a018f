// SPDX-License-Identifier: Apache-2.0
#pragma once

// Calls the procedures of a journal (postgres_layout.h), over one connection at a time.
//
// Each call names the last record that this session has seen, and the server checks that it still
// has that record. The session therefore detects a database that has lost its last records, and
// writes nothing to it. This works even if the offsets have been reused, or if a proxy hides the
// failover.
//
// Threading: one thread at a time. Calls block.
// Failure: DATA_LOSS if the database has lost records, which is permanent. After any other error,
// call Disconnect.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "env/warnings.h"
#include "journal/journal.h"
#include "journal/postgres_layout.h"
#include "postgres/connection.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

class PostgresSession {
 public:
  struct Options {
    postgres::Login login;
    std::string table;
    bool trusts_storage = false;
    /// The longest time for which the server may be silent during a call.
    Duration timeout;
    /// Receives SQL that the operator must run, because this node lacks the privilege to do so.
    std::function<void(std::string_view)> show_script = {};
  };

  /// A run of consecutive records. It is empty at the end of the journal.
  struct Batch {
    Offset first = 0;
    /// The records, which point into `row`.
    std::vector<std::string_view> records;
    postgres::Row row;
  };

  /// `is_cancelled` and `warnings` must outlive the session.
  PostgresSession(Options options, const std::atomic<bool>& is_cancelled, env::Warnings& warnings);

  /// Errors: those of postgres::LogIn and CheckPostgres.
  Status Connect();
  void Disconnect() { connection_.reset(); }
  [[nodiscard]] bool is_connected() const { return connection_ != nullptr; }

  /// Uses the table that `other` has opened. A second session calls this instead of OpenTable.
  void UseTableOf(const PostgresSession& other) { schema_ = other.schema_; }

  // --- Calls that require a connection ---

  /// Opens the journal, and creates it if it is missing.
  /// Errors: FAILED_PRECONDITION if the journal does not belong to `cluster`.
  StatusOr<Bounds> OpenTable(std::string_view cluster);
  StatusOr<Offset> Append(std::string_view record);
  /// Errors: OUT_OF_RANGE if the journal neither has the offset nor would assign it next.
  StatusOr<Batch> Read(Offset first);
  /// Performs one step of deleting the records that are older than `retention`.
  Status Trim(Duration retention);

  /// Starts or stops the notifications of appends. Behind a connection pooler it does nothing,
  /// because the server's session may belong to another client by the time a notification arrives.
  Status Listen(bool is_wanted);
  [[nodiscard]] bool is_listening() const { return is_listening_; }
  [[nodiscard]] postgres::Connection& connection() { return *connection_; }
  /// The offset of the last record that the journal is known to have, or -1.
  [[nodiscard]] Offset tail() const { return tail_offset_; }

 private:
  Status Inspect();
  /// Sets the schema, and returns how many of the journal's two tables it has.
  StatusOr<int> FindTables();
  Status CheckState(std::string_view cluster);
  Status UpdateRoutines();
  Status ExplainFailedCall(const Status& status);
  /// Returns the qualified name of the table, or of the journal's object with this suffix.
  [[nodiscard]] std::string NameOf(std::string_view suffix = "") const;
  StatusOr<postgres::Row> Call(std::string_view procedure, std::string_view argument);
  void Warn(std::string_view text);

  const Options options_;
  const std::atomic<bool>& is_cancelled_;
  env::Warnings& warnings_;
  PostgresSchema schema_;
  Offset tail_offset_ = -1;
  /// The time at which the record at `tail_offset_` was appended, which distinguishes it from
  /// another record at the same offset.
  std::int64_t tail_at_ = 0;

  // The state of the current connection.
  std::unique_ptr<postgres::Connection> connection_;
  std::string checked_durability_;
  bool is_pooled_ = false;
  bool is_listening_ = false;
};

}  // namespace sluice::journal
