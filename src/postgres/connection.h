// SPDX-License-Identifier: Apache-2.0
#pragma once

// One connection to PostgreSQL. Each statement is one round trip with binary parameters and
// results. Statements are unnamed, so they pass through any connection pooler.
//
// Threading: one thread at a time; calls block.
// Failure: by SQLSTATE, NOT_FOUND for a missing table or routine, ALREADY_EXISTS for a duplicate,
// OUT_OF_RANGE for no_data_found, RESOURCE_EXHAUSTED for a full disk, and FAILED_PRECONDITION for
// other errors in a statement or its privileges. All else is UNAVAILABLE: the statement may or may
// not take effect, and the connection must be closed.

#include <atomic>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "postgres/library.h"
#include "postgres/login.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::postgres {

/// pg_dump leaves an empty search_path on a pooled connection. This statement then restores the
/// session's default, until the end of the transaction.
inline constexpr std::string_view kRestoreSearchPathSql =
    "SELECT set_config(name, reset_val, true) FROM pg_settings WHERE name = 'search_path' AND "
    "current_schema() IS NULL;";

/// A parameter of the type bigint, or a timestamptz as Row::Int64 returns it.
[[nodiscard]] std::string EncodeInt64(std::int64_t value);

/// A parameter of the type text[].
[[nodiscard]] std::string EncodeTextArray(const std::vector<std::string_view>& elements);

/// The first row of a result. NULL and missing values are empty. Views live as long as the row.
class Row {
 public:
  explicit Row(std::unique_ptr<PGresult, Release> result) : result_(std::move(result)) {}

  /// For text and bytea.
  [[nodiscard]] std::string_view Bytes(int column) const;
  /// For bigint and timestamptz.
  [[nodiscard]] std::int64_t Int64(int column) const;
  /// For an array of one dimension.
  [[nodiscard]] std::vector<std::string_view> Elements(int column) const;

 private:
  std::unique_ptr<PGresult, Release> result_;
};

class Connection {
 public:
  /// A statement fails when the server is silent for `timeout`, or soon after `is_cancelled` is
  /// set, which must outlive the connection. Errors: those of LogIn.
  static StatusOr<std::unique_ptr<Connection>> Open(const Login& login, Duration timeout,
                                                    const std::atomic<bool>& is_cancelled);

  /// A warning of the server is an error, since it is the only sign of a commit that has stopped
  /// waiting for its synchronous replica.
  StatusOr<Row> Execute(const std::string& statement,
                        std::initializer_list<std::string_view> parameters = {});
  /// Several statements as one transaction.
  Status ExecuteScript(const std::string& statements) { return QueryScript(statements).status(); }
  /// The same, with the result of the last statement. All its values are text.
  StatusOr<Row> QueryScript(const std::string& statements);

  /// A constant of the type text[], for a script.
  StatusOr<std::string> QuoteTextArray(const std::vector<std::string_view>& elements);

  /// Whether the server has sent nothing since the last result, as it does when it ends the
  /// session. Does not block.
  [[nodiscard]] bool IsQuiet() const;
  /// The SQLSTATE with which the server rejected the last statement, or empty.
  [[nodiscard]] const std::string& sqlstate() const { return sqlstate_; }

  /// Whether a notification has arrived since the last call.
  bool TakeNotifications();
  /// Returns when the server has sent something, `wake_fd` is readable, or `limit` has passed.
  Status AwaitInput(int wake_fd, Duration limit);

  /// As the server announced it. A pooler announces a number of its own.
  [[nodiscard]] int backend_pid() const { return PQbackendPID(connection_.get()); }
  /// Whether data leave this machine without TLS.
  [[nodiscard]] bool IsRemotePlaintext() const;

 private:
  Connection(std::unique_ptr<PGconn, Release> connection, Duration timeout,
             const std::atomic<bool>& is_cancelled)
      : connection_(std::move(connection)), timeout_(timeout), is_cancelled_(is_cancelled) {}

  static void OnNotice(void* self, const PGresult* notice);
  StatusOr<Row> Finish();
  Status Exchange();
  [[nodiscard]] Status Broken() const;

  std::string warning_;  // about the current statement
  std::string sqlstate_;
  const std::unique_ptr<PGconn, Release> connection_;
  const Duration timeout_;
  const std::atomic<bool>& is_cancelled_;
};

}  // namespace sluice::postgres
