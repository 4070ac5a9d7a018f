// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of SQLite that the folder store uses, with results as Status.
//
// Threading: a connection and its statements belong to one thread at a time.
// Ownership: statements must be destroyed before their connection.
// Failure: StoreFull for a full disk; ABORTED if other processes keep the file locked for
// kLockWaitMax; UNAVAILABLE for an I/O error, after which a commit may have happened; DATA_LOSS for
// a damaged file; PERMISSION_DENIED.

#include <sqlite3.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::workqueue {

inline constexpr Duration kLockWaitMax = absl::Seconds(25);

/// A prepared statement. Parameters and columns are counted from one and from zero, as SQLite does.
class SqliteStatement {
 public:
  SqliteStatement() = default;
  explicit SqliteStatement(sqlite3_stmt* statement) : statement_(statement) {}

  /// Begins a new execution. The text must stay valid until its end.
  template <typename... Values>
  SqliteStatement& Start(const Values&... values) {
    sqlite3_reset(statement_.get());
    [[maybe_unused]] int parameter = 0;
    (Bind(++parameter, values), ...);
    return *this;
  }
  /// Moves to the next row. False after the last.
  StatusOr<bool> Next();
  /// Executes a statement without rows.
  Status Finish() { return Next().status(); }
  /// Ends the execution, and with it the read transaction of a query.
  void End() { sqlite3_reset(statement_.get()); }

  [[nodiscard]] std::int64_t Number(int column) const {
    return sqlite3_column_int64(statement_.get(), column);
  }
  /// Valid until the next row.
  [[nodiscard]] std::string_view Text(int column) const;

 private:
  struct Finalize {
    void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
  };
  void Bind(int parameter, std::int64_t value);
  void Bind(int parameter, std::string_view value);

  std::unique_ptr<sqlite3_stmt, Finalize> statement_;
};

class SqliteConnection {
 public:
  /// The file must exist; an empty one is an empty database.
  static StatusOr<SqliteConnection> Open(const std::string& path);

  StatusOr<SqliteStatement> Prepare(std::string_view sql);
  /// Executes statements and ignores their rows.
  Status Execute(const char* sql);
  /// For statements that fail at once when the file is locked, since they need a second lock.
  Status ExecuteWithRetries(const char* sql);
  /// The number in the first column of the first row.
  StatusOr<std::int64_t> Query(std::string_view sql);

  /// Turns automatic checkpoints off. Each commit stores the number of frames in the write-ahead
  /// log in `*frames`, which must outlive the connection.
  void CountLogFrames(int* frames);
  /// A passive checkpoint. False if readers or another checkpoint kept it from copying the whole
  /// log.
  StatusOr<bool> Checkpoint();

 private:
  struct Close {
    void operator()(sqlite3* connection) const { sqlite3_close(connection); }
  };
  explicit SqliteConnection(sqlite3* connection) : connection_(connection) {}

  std::unique_ptr<sqlite3, Close> connection_;
};

/// The error for a database that this user may not open or create.
[[nodiscard]] Status NotPermitted(std::string_view cause);

}  // namespace sluice::workqueue
