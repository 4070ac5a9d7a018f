// SPDX-License-Identifier: Apache-2.0
#include "sqlite.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>

#include "env/sleep.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {
namespace {

// A transaction takes a fraction of a millisecond, and a sync of the disk some more.
constexpr Duration kLockPollStep = absl::Microseconds(100);
constexpr Duration kLockPollMax = absl::Milliseconds(2);

/// Sleeps before the next attempt to get a lock. False once kLockWaitMax has passed since `begin`.
bool SleepForLock(std::chrono::steady_clock::time_point begin, int retries) {
  if (absl::FromChrono(std::chrono::steady_clock::now() - begin) >= kLockWaitMax) return false;
  env::SleepFor(std::min(kLockPollStep * (retries + 1), kLockPollMax));
  return true;
}

/// Waits for another process's transaction. SQLite's own handler sleeps up to 100 ms, which is long
/// for a lock that is held for less than one.
int WaitForLock(void* /*unused*/, int retries) {
  thread_local std::chrono::steady_clock::time_point begin;
  if (retries == 0) begin = std::chrono::steady_clock::now();
  return SleepForLock(begin, retries) ? 1 : 0;
}

/// SQLite reports only a failed write to the database or its log as SQLITE_FULL, and only for
/// ENOSPC. A failed sync does not count, since the commit may have happened.
bool IsOutOfSpace(int extended_code, int system_error) {
  if (extended_code == SQLITE_FULL) return true;
  const bool needs_space =
      extended_code == SQLITE_CANTOPEN || extended_code == SQLITE_IOERR_WRITE ||
      extended_code == SQLITE_IOERR_SHMOPEN || extended_code == SQLITE_IOERR_SHMSIZE;
  return needs_space && (system_error == ENOSPC || system_error == EDQUOT);
}

/// Call it directly after the failure, while errno is still that of the failed system call.
Status LastError(sqlite3* connection) {
  const int system_error = errno;
  const char* const text = sqlite3_errmsg(connection);
  const char* const file = sqlite3_db_filename(connection, "main");
  const std::string_view where = file == nullptr ? "database" : file;
  if (IsOutOfSpace(sqlite3_extended_errcode(connection), system_error)) return StoreFull(where);
  const std::string what = fmt::format("{}: {}", where, text);
  switch (sqlite3_errcode(connection) & 0xff) {
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return Aborted("{}", what);
    case SQLITE_IOERR:
      return Unavailable("{}", what);
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return DataLoss("{}", what);
    case SQLITE_CANTOPEN:
    case SQLITE_PERM:
    case SQLITE_READONLY:
      return {absl::StatusCode::kPermissionDenied, what};
    default:
      return Internal("{}", what);
  }
}

/// SQLite's own text for a file that it cannot open names neither the file nor the cause.
Status OpenError(sqlite3* connection, const std::string& path) {
  Status error = LastError(connection);
  const int cause = sqlite3_system_errno(connection);
  if (!absl::IsPermissionDenied(error) || cause == 0) return error;
  const std::string text = fmt::format("{}: {}", path, std::generic_category().message(cause));
  return cause == EACCES ? NotPermitted(text) : WithMessage(error, text);
}

}  // namespace

Status NotPermitted(std::string_view cause) {
  return absl::PermissionDeniedError(
      fmt::format("{}; by default, only the user who created a work queue may use it", cause));
}

StatusOr<bool> SqliteStatement::Next() {
  switch (sqlite3_step(statement_.get())) {
    case SQLITE_ROW:
      return true;
    case SQLITE_DONE:
      sqlite3_reset(statement_.get());
      return false;
    default: {
      Status error = LastError(sqlite3_db_handle(statement_.get()));
      sqlite3_reset(statement_.get());
      return error;
    }
  }
}

std::string_view SqliteStatement::Text(int column) const {
  const void* const text = sqlite3_column_blob(statement_.get(), column);
  const int bytes = sqlite3_column_bytes(statement_.get(), column);
  return {static_cast<const char*>(text), static_cast<std::size_t>(bytes)};
}

void SqliteStatement::Bind(int parameter, std::int64_t value) {
  const int result = sqlite3_bind_int64(statement_.get(), parameter, value);
  SLUICE_CHECK(result == SQLITE_OK, "the statement has no such parameter");
}

void SqliteStatement::Bind(int parameter, std::string_view value) {
  // An empty view may have no address, which SQLite would take for NULL.
  const char* const text = value.empty() ? "" : value.data();
  const int result = sqlite3_bind_text(statement_.get(), parameter, text,
                                       static_cast<int>(value.size()), SQLITE_STATIC);
  SLUICE_CHECK(result == SQLITE_OK, "the statement has no such parameter");
}

StatusOr<SqliteConnection> SqliteConnection::Open(const std::string& path) {
  sqlite3* opened = nullptr;
  const int result =
      sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
  SLUICE_CHECK(opened != nullptr, "out of memory");
  SqliteConnection connection(opened);
  if (result != SQLITE_OK) return OpenError(opened, path);
  sqlite3_busy_handler(opened, &WaitForLock, nullptr);
  return connection;
}

StatusOr<SqliteStatement> SqliteConnection::Prepare(std::string_view sql) {
  sqlite3_stmt* statement = nullptr;
  if (sqlite3_prepare_v3(connection_.get(), sql.data(), static_cast<int>(sql.size()),
                         SQLITE_PREPARE_PERSISTENT, &statement, nullptr) != SQLITE_OK) {
    return LastError(connection_.get());
  }
  return SqliteStatement(statement);
}

Status SqliteConnection::Execute(const char* sql) {
  if (sqlite3_exec(connection_.get(), sql, nullptr, nullptr, nullptr) == SQLITE_OK) {
    return absl::OkStatus();
  }
  return LastError(connection_.get());
}

Status SqliteConnection::ExecuteWithRetries(const char* sql) {
  const auto begin = std::chrono::steady_clock::now();
  for (int retries = 0;; ++retries) {
    Status status = Execute(sql);
    if (!absl::IsAborted(status) || !SleepForLock(begin, retries)) return status;
  }
}

StatusOr<std::int64_t> SqliteConnection::Query(std::string_view sql) {
  SLUICE_ASSIGN_OR_RETURN(SqliteStatement statement, Prepare(sql));
  SLUICE_ASSIGN_OR_RETURN(const bool has_row, statement.Next());
  if (!has_row) return Internal("{}: no row", sql);
  return statement.Number(0);
}

void SqliteConnection::CountLogFrames(int* frames) {
  const auto count = [](void* out, sqlite3* /*connection*/, const char* /*schema*/, int in_log) {
    *static_cast<int*>(out) = in_log;
    return SQLITE_OK;
  };
  sqlite3_wal_hook(connection_.get(), count, frames);  // replaces the hook that checkpoints
}

StatusOr<bool> SqliteConnection::Checkpoint() {
  int frames = 0;
  int copied = 0;
  const int result = sqlite3_wal_checkpoint_v2(connection_.get(), "main", SQLITE_CHECKPOINT_PASSIVE,
                                               &frames, &copied);
  if (result == SQLITE_BUSY) return false;
  if (result != SQLITE_OK) return LastError(connection_.get());
  return copied == frames;
}

}  // namespace sluice::workqueue
