// SPDX-License-Identifier: Apache-2.0
#pragma once

// The statements with which a run takes rows out of a table in PostgreSQL. Nothing outlives a
// transaction, so they work through a transaction pooler.
//
// Threading: one thread; calls block.
// Failure: as in postgres/connection.h. After any error, roll back or close the connection.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "postgres/connection.h"
#include "sink_runner/mapping/table_column.h"

namespace sluice::sink_runner {

/// The size of the records in one batch.
inline constexpr std::int64_t kOutboxBatchBytes = 16 << 20;

struct OutboxRow {
  std::string key;          // the primary key, as text
  std::string xmin;         // the transaction that wrote this version of the row
  std::string text;         // JSON
  std::string defect = {};  // why there is no text; such a row must never be deleted
};

struct OutboxBatch {
  std::vector<OutboxRow> rows;
  bool is_cut = false;                 // further rows did not fit into kOutboxBatchBytes
  std::vector<std::string> busy = {};  // keys of rows that another transaction has locked
};

/// Which rows to lock. A row that another transaction has locked is never waited for.
struct RowSelection {
  enum class Kind : unsigned char {
    kOnly,       // the rows of `keys`; the batch names those that are busy
    kAllBut,     // other rows, in the order of their keys; busy rows are skipped
    kOldestBut,  // other rows, in the order of `order_column`; the batch ends at the first busy row
  };

  Kind kind = Kind::kAllBut;
  std::vector<std::string_view> keys;
  std::int64_t count = 0;  // the most
};

/// The definition of a table at one moment.
class OutboxTable {
 public:
  /// Begins a transaction for Inspect.
  static Status Begin(postgres::Connection& connection);
  /// Finds `[SCHEMA.]TABLE`, and checks that its rows can be read and deleted safely.
  /// With `key_grows`, the primary key is the `order_column`.
  /// Errors: also INVALID_ARGUMENT, with what to do.
  static StatusOr<OutboxTable> Inspect(postgres::Connection& connection, std::string_view name,
                                       bool key_grows);
  /// The identifier that a database cluster shares with its replicas; empty if the user may not
  /// read it.
  static StatusOr<std::string> ReadSystemId(postgres::Connection& connection);

  /// Begins a transaction during which no column, policy or foreign key of the table can change.
  /// Returns a text that changes with these, and costs far less than Inspect. It is empty for a
  /// table with partitions or children, which it does not cover.
  StatusOr<std::string> BeginOnTable(postgres::Connection& connection) const;
  StatusOr<OutboxBatch> Lock(postgres::Connection& connection, const RowSelection& selection) const;
  /// The same with a statement for each row, so that a value that the server cannot render is a
  /// defect of its row. The keys need not be valid values of the primary key.
  StatusOr<OutboxBatch> LockOneByOne(postgres::Connection& connection,
                                     const RowSelection& selection) const;
  /// Requires: this transaction has locked the rows. Errors: also FAILED_PRECONDITION if a row
  /// remains.
  Status DeleteAndCommit(postgres::Connection& connection,
                         const std::vector<std::string_view>& keys) const;

  /// For messages: `public.outbox, seq 17`.
  [[nodiscard]] std::string PlaceOf(std::string_view key) const;
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::string& oid() const { return oid_; }
  [[nodiscard]] const std::string& key() const { return key_; }
  /// The column whose values grow from each inserted row to the next; empty if none is known to.
  [[nodiscard]] const std::string& order_column() const { return order_column_; }
  [[nodiscard]] bool is_order_indexed() const { return is_order_indexed_; }
  [[nodiscard]] bool has_children() const { return has_children_; }
  [[nodiscard]] bool has_row_security() const { return has_row_security_; }
  [[nodiscard]] const std::vector<TableColumn>& columns() const { return columns_; }
  /// Differs if the name leads to another table, or if the key or a column has changed.
  [[nodiscard]] const std::string& definition() const { return definition_; }
  /// Differs after a restart or failover of the database.
  [[nodiscard]] std::int64_t server_start() const { return server_start_; }

 private:
  /// `record` and `condition` are SQL about the row `t`.
  StatusOr<OutboxBatch> LockRows(postgres::Connection& connection, std::string_view record,
                                 std::string_view condition, const RowSelection& selection) const;
  /// `keys` is SQL for an array of texts.
  [[nodiscard]] std::string IsOneOf(std::string_view keys) const;
  [[nodiscard]] std::string IsSelectedByText(const RowSelection& selection) const;

  // As the server has quoted them.
  std::string name_;
  std::string name_literal_;
  std::string key_;
  std::string key_type_;
  std::string order_column_;

  bool is_order_indexed_ = false;
  bool has_children_ = false;  // or partitions
  bool has_row_security_ = false;
  std::string oid_;
  std::vector<TableColumn> columns_;
  std::string definition_;
  std::int64_t server_start_ = 0;
};

/// Whether the last statement failed because of a value, such as a byte that has no equivalent in
/// UTF-8.
[[nodiscard]] inline bool IsDataException(const postgres::Connection& connection) {
  return connection.sqlstate().starts_with("22");
}

}  // namespace sluice::sink_runner
