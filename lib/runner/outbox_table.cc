// SPDX-License-Identifier: Apache-2.0
#include "runner/outbox_table.h"

#include <absl/strings/str_replace.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/printable.h"
#include "base/status.h"
#include "runner/file_source.h"

namespace sluice::runner {
namespace {

constexpr std::int64_t kOutboxBatchBytes = 16 << 20;

// The timeout frees the rows of a frozen run. The other settings make a row's text the same in
// every run.
constexpr char kBeginSql[] = R"sql(
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL idle_in_transaction_session_timeout = '5min';
SET LOCAL client_encoding = 'UTF8'; SET LOCAL timezone = 'UTC'; SET LOCAL extra_float_digits = 1;
SET LOCAL client_min_messages = error; SET LOCAL jit = off)sql";

// The exact spelling comes first, and then SQL's rules for names.
constexpr char kInspectTableSql[] = R"sql(
SELECT format('%s.%I', relnamespace::regnamespace, relname), relname::text,
  quote_ident(k.attname), typnamespace::regnamespace || '.' || quote_ident(typname),
  (SELECT string_agg(p, ', ') FROM unnest(ARRAY['SELECT', 'UPDATE', 'DELETE']) p WHERE NOT has_table_privilege(t.oid, p)),
  (SELECT min(conrelid::regclass::text) FROM pg_constraint WHERE confrelid = t.oid),
  (SELECT count(*) FROM pg_attribute WHERE attrelid = t.oid AND attname = 'id' AND attnotnull AND atttypid = 'uuid'::regtype)
FROM pg_class t
  LEFT JOIN pg_index ON indrelid = t.oid AND indisprimary AND indnkeyatts = 1
  LEFT JOIN pg_attribute k ON k.attrelid = t.oid AND k.attnum = indkey[0]
  LEFT JOIN pg_type ON pg_type.oid = k.atttypid
WHERE t.oid = (SELECT coalesce(to_regclass(string_agg(quote_ident(part), '.')), to_regclass(min($1::text)))
               FROM unnest(string_to_array($1::text, '.')) part))sql";

// There is no cursor, because transactions do not commit in the order of their keys.
constexpr std::string_view kLockRowsSql = R"sql(
WITH locked AS (
  SELECT t.{key} AS k, row_to_json(t.*)::text AS record FROM {table} t WHERE NOT {is_held}
  ORDER BY t.{key} LIMIT $2 FOR UPDATE SKIP LOCKED),
sized AS (
  SELECT k, CASE WHEN octet_length(record) > {record_bytes} THEN '' ELSE record END AS record,
    sum(least(octet_length(record), {record_bytes})) OVER (ROWS UNBOUNDED PRECEDING) <= {batch_bytes} AS fits
  FROM locked)
SELECT array_agg(k::text) FILTER (WHERE fits), array_agg(record) FILTER (WHERE fits), count(*) FROM sized)sql";

}  // namespace

StatusOr<OutboxTable> OutboxTable::Inspect(postgres::Connection& connection,
                                           std::string_view name) {
  SLUICE_RETURN_IF_ERROR(Begin(connection));
  SLUICE_RETURN_IF_ERROR(connection.ExecuteScript(std::string(postgres::kRestoreSearchPathSql)));
  SLUICE_ASSIGN_OR_RETURN(const postgres::Row row, connection.Execute(kInspectTableSql, {name}));
  SLUICE_RETURN_IF_ERROR(connection.ExecuteScript("COMMIT"));
  OutboxTable table;
  table.name_ = row.Bytes(0);
  table.key_ = row.Bytes(2);
  table.key_type_ = row.Bytes(3);
  if (table.name_.empty()) {
    return InvalidArgument(
        "the table {} does not exist; check the database in postgres.url, or write "
        "postgres:SCHEMA.TABLE",
        name);
  }
  if (table.key_.empty())
    return InvalidArgument("{} must be a table with a primary key of one column", table.name_);
  if (!row.Bytes(4).empty()) {
    return InvalidArgument(
        "the user in postgres.url lacks privileges to read, lock and delete rows: GRANT {} ON {} "
        "to it",
        row.Bytes(4), table.name_);
  }
  if (!row.Bytes(5).empty()) {
    return InvalidArgument(
        "a foreign key of {} references {}, whose rows the sink would delete; use a separate table "
        "as the outbox",
        row.Bytes(5), table.name_);
  }
  if (row.Int64(6) > 0)
    table.default_task_id_ =
        absl::StrReplaceAll(std::string(row.Bytes(1)), {{"$", "$$"}}) + " ${id}";
  return table;
}

Status OutboxTable::Begin(postgres::Connection& connection) {
  return connection.ExecuteScript(kBeginSql);
}

/// The first parameter has the keys as a JSON array.
std::string OutboxTable::IsOneOfKeys() const {
  return fmt::format("t.{} IN (SELECT value::{} FROM json_array_elements_text($1::json))", key_,
                     key_type_);
}

StatusOr<OutboxTable::Rows> OutboxTable::Lock(postgres::Connection& connection, std::int64_t count,
                                              const std::vector<std::string>& held) const {
  const std::string statement =
      fmt::format(fmt::runtime(kLockRowsSql), fmt::arg("table", name_), fmt::arg("key", key_),
                  fmt::arg("is_held", IsOneOfKeys()), fmt::arg("record_bytes", kRecordBytesMax),
                  fmt::arg("batch_bytes", kOutboxBatchBytes));
  Rows rows;
  SLUICE_ASSIGN_OR_RETURN(
      rows.result,
      connection.Execute(statement, {nlohmann::json(held).dump(), postgres::EncodeInt64(count)}));
  rows.keys = rows.result.Elements(0);
  rows.records = rows.result.Elements(1);
  rows.is_cut = rows.result.Int64(2) > std::ssize(rows.keys);
  return rows;
}

Status OutboxTable::DeleteAndCommit(postgres::Connection& connection,
                                    const std::vector<std::string>& keys) const {
  if (!keys.empty()) {
    const std::string statement = fmt::format(
        "WITH deleted AS (DELETE FROM {} t WHERE {} RETURNING 1) SELECT count(*) FROM deleted",
        name_, IsOneOfKeys());
    SLUICE_ASSIGN_OR_RETURN(const postgres::Row row,
                            connection.Execute(statement, {nlohmann::json(keys).dump()}));
    if (row.Int64(0) != std::ssize(keys)) {
      return FailedPrecondition(
          "a DELETE from {} affected {} rows instead of {}, and was rolled back; check the table's "
          "triggers and row security policies",
          name_, row.Int64(0), keys.size());
    }
  }
  return connection.ExecuteScript("COMMIT");
}

std::string OutboxTable::PlaceOf(std::string_view key) const {
  return fmt::format("{}, {} {}", name_, key_, Printable(key));
}

}  // namespace sluice::runner
