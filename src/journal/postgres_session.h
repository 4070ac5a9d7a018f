// SPDX-License-Identifier: Apache-2.0
#pragma once

// The calls to a journal's procedures (postgres_layout.h), over one connection at a time.
//
// Each call names the last record that this object has seen, and the server checks that it still
// has it. So a database that has lost its tail is noticed even after its offsets were reused, or
// behind a proxy that hides the failover, and nothing is written to it.
//
// Threading: one thread at a time; calls block.
// Failure: DATA_LOSS for a lost tail, which is permanent. After other errors, Disconnect.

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
    Duration timeout;  // of the server's silence during a call
    std::function<void(std::string_view)> show_script = {};  // as in PostgresJournalOptions
  };

  /// Consecutive records; none at the end of the journal.
  struct Batch {
    Offset first = 0;
    std::vector<std::string_view> records;  // in `row`
    postgres::Row row;
  };

  /// The references outlive the session.
  PostgresSession(Options options, const std::atomic<bool>& is_cancelled, env::Warnings& warnings);

  /// Errors: those of postgres::LogIn and CheckPostgres.
  Status Connect();
  void Disconnect() { connection_.reset(); }
  [[nodiscard]] bool is_connected() const { return connection_ != nullptr; }

  /// Instead of OpenTable, for a second session.
  void UseTableOf(const PostgresSession& other) { schema_ = other.schema_; }

  // --- While connected ---

  /// Creates the journal if it is missing. Errors: FAILED_PRECONDITION if it is not for `cluster`.
  StatusOr<Bounds> OpenTable(std::string_view cluster);
  StatusOr<Offset> Append(std::string_view record);
  /// Errors: OUT_OF_RANGE if the journal neither has the offset nor would assign it next.
  StatusOr<Batch> Read(Offset first);
  /// One step of retention.
  Status Trim(Duration retention);

  /// Starts or stops the notifications of appends. Behind a pooler it does nothing, since the
  /// session on the server may belong to another client by the time that one arrives.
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
  /// The qualified name of the table, or of the object with this suffix.
  [[nodiscard]] std::string NameOf(std::string_view suffix = "") const;
  StatusOr<postgres::Row> Call(std::string_view procedure, std::string_view argument);
  void Warn(std::string_view text);

  const Options options_;
  const std::atomic<bool>& is_cancelled_;
  env::Warnings& warnings_;
  PostgresSchema schema_;
  Offset tail_offset_ = -1;
  std::int64_t tail_at_ = 0;  // tells that record from another one at its offset

  // Of the connection.
  std::unique_ptr<postgres::Connection> connection_;
  std::string checked_durability_;
  bool is_pooled_ = false;
  bool is_listening_ = false;
};

}  // namespace sluice::journal
