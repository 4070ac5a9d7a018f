// SPDX-License-Identifier: Apache-2.0
#pragma once

// The statements with which a run takes rows out of a table in PostgreSQL. Nothing outlives a
// transaction, so they work through a transaction pooler.
//
// Threading: one thread; calls block.
// Failure: as in postgres/connection.h. After any error, close the connection.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "postgres/connection.h"

namespace sluice::runner {

class OutboxTable {
 public:
  /// Rows in the order of their primary keys. The views point into `result`.
  struct Rows {
    std::vector<std::string_view> keys;
    std::vector<std::string_view> records;  // JSON; empty for a row above kRecordBytesMax
    bool is_cut = false;                    // further rows did not fit into the size of a batch
    postgres::Row result{nullptr};
  };

  /// Finds `[SCHEMA.]TABLE`, and checks that its rows can be deleted safely.
  /// Errors: also INVALID_ARGUMENT, with what to do.
  static StatusOr<OutboxTable> Inspect(postgres::Connection& connection, std::string_view name);

  static Status Begin(postgres::Connection& connection);
  /// Locks up to `count` rows that no other run holds, and whose keys are not in `held`.
  StatusOr<Rows> Lock(postgres::Connection& connection, std::int64_t count,
                      const std::vector<std::string>& held) const;
  /// Errors: also FAILED_PRECONDITION if a row remains.
  Status DeleteAndCommit(postgres::Connection& connection,
                         const std::vector<std::string>& keys) const;

  /// For messages: `public.outbox, seq 17`.
  [[nodiscard]] std::string PlaceOf(std::string_view key) const;
  /// A template that is never reused for another row, or empty if the table has no such column.
  [[nodiscard]] const std::string& default_task_id() const { return default_task_id_; }

 private:
  [[nodiscard]] std::string IsOneOfKeys() const;

  // As the server has quoted them.
  std::string name_;
  std::string key_;
  std::string key_type_;

  std::string default_task_id_;
};

}  // namespace sluice::runner
