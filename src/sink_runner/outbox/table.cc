// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/outbox/table.h"

#include <algorithm>
#include <utility>

#include "base/printable.h"
#include "sink_runner/sources/file_source.h"
#include "sluice/status.h"

namespace sluice::sink_runner {
namespace {

// The timeouts free the locks of a run that is frozen or has to wait. Those of TCP do so in the
// middle of a request or a result, when the session does not count as idle. The other settings make
// a row's text the same in every run. A database in SQL_ASCII may contain any bytes, which it
// refuses to send as UTF-8.
constexpr std::string_view kBeginSql = R"sql(
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL idle_in_transaction_session_timeout = '5s'; SET LOCAL lock_timeout = '1s';
SELECT set_config(name, '5s', true) FROM unnest('{tcp_user_timeout,tcp_keepalives_idle,tcp_keepalives_interval}'::text[]) name
  WHERE version() LIKE '%linux%' AND current_setting(name, true) IS NOT NULL;
SET LOCAL timezone = 'UTC'; SET LOCAL extra_float_digits = 1;
SET LOCAL client_min_messages = error; SET LOCAL jit = off;
SELECT set_config('client_encoding', CASE getdatabaseencoding() WHEN 'SQL_ASCII' THEN 'SQL_ASCII' ELSE 'UTF8' END, true);
)sql";

// The exact spelling of the name comes first, and then SQL's rules for names. A delete also reaches
// the partitions and children of the table. A domain has the output function of its base type.
// A column gives the order only if it is the bare number of a sequence, which an expression around
// nextval might scramble.
constexpr char kInspectTableSql[] = R"sql(
SELECT format('%s.%I', relnamespace::regnamespace, relname), t.oid::text,
  quote_ident(k.attname), typnamespace::regnamespace || '.' || quote_ident(typname),
  c.names, c.numbers, c.outputs, c.serials, c.initial_values,
  (SELECT string_agg(p, ', ') FROM unnest(ARRAY['SELECT', 'UPDATE', 'DELETE']) p WHERE NOT has_table_privilege(t.oid, p)),
  (WITH RECURSIVE family(id) AS (SELECT t.oid UNION SELECT inhrelid FROM pg_inherits JOIN family ON inhparent = id)
   SELECT min(conrelid::regclass::text) FROM pg_depend JOIN pg_constraint ON pg_constraint.oid = objid AND confrelid = refobjid
   WHERE classid = 'pg_constraint'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = ANY (ARRAY(TABLE family))),
  (SELECT string_agg(p, ', ') FROM (VALUES ('SELECT', 'r'), ('UPDATE', 'w'), ('DELETE', 'd')) v(p, command)
   WHERE row_security_active(t.oid) AND NOT EXISTS (
     SELECT FROM pg_policy, unnest(polroles) r
     WHERE polrelid = t.oid AND polpermissive AND polqual IS NOT NULL AND polcmd::text IN ('*', command)
       AND CASE r WHEN 0 THEN true ELSE pg_has_role(r, 'USAGE') END)),
  pg_postmaster_start_time(), quote_literal(format('%s.%I', relnamespace::regnamespace, relname)),
  o.name, o.is_indexed::text, t.relhassubclass::text, row_security_active(t.oid)::text
FROM pg_class t
  LEFT JOIN pg_index ON indrelid = t.oid AND indisprimary AND indnkeyatts = 1
  LEFT JOIN pg_attribute k ON k.attrelid = t.oid AND k.attnum = indkey[0]
  LEFT JOIN pg_type ON pg_type.oid = k.atttypid
  LEFT JOIN LATERAL (
    SELECT quote_ident(attname) AS name, EXISTS (
      SELECT FROM pg_index i WHERE i.indrelid = t.oid AND i.indkey[0] = a.attnum) AS is_indexed
    FROM pg_attribute a JOIN pg_type y ON y.oid = a.atttypid
      LEFT JOIN pg_attrdef ON adrelid = a.attrelid AND adnum = a.attnum
    WHERE a.attrelid = t.oid AND NOT a.attisdropped AND y.typcategory = 'N'
      AND (a.attidentity <> '' OR pg_get_expr(adbin, adrelid) LIKE 'nextval(%::regclass)')
    ORDER BY a.attnum = k.attnum DESC, is_indexed DESC, a.attnum LIMIT 1) o ON true,
  LATERAL (
    SELECT array_agg(attname::text ORDER BY attnum) AS names, array_agg(attnum::text ORDER BY attnum) AS numbers,
      array_agg(coalesce((array_to_json(attmissingval) -> 0)::text, 'null') ORDER BY attnum) AS initial_values,
      array_agg((SELECT typoutput::text FROM pg_type WHERE oid = a.atttypid) ORDER BY attnum) AS outputs,
      array_agg((attidentity <> '' OR EXISTS (
        SELECT FROM pg_attrdef WHERE adrelid = a.attrelid AND adnum = a.attnum
          AND pg_get_expr(adbin, adrelid) LIKE '%nextval(%'))::text ORDER BY attnum) AS serials
    FROM pg_attribute a WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped) c
WHERE t.oid = (SELECT coalesce(to_regclass(string_agg(quote_ident(part), '.')), to_regclass(min($1::text)))
               FROM unnest(string_to_array($1::text, '.')) part))sql";

/// The result columns of kInspectTableSql. Those up to kSerials make the definition.
enum Inspected : unsigned char {
  kTableName,
  kOid,
  kKeyName,
  kKeyType,
  kNames,
  kNumbers,
  kOutputs,
  kSerials,
  kInitialValues,
  kMissingPrivileges,
  kReferencingTable,
  kMissingPolicies,
  kServerStart,
  kNameLiteral,
  kOrderColumn,
  kIsOrderIndexed,
  kHasChildren,
  kHasRowSecurity,
};

// Every change of the catalog writes new versions of its rows. Keys, policies and defaults depend
// on the table.
constexpr std::string_view kFingerprintSql = R"sql(
SELECT concat(c.oid, ' ', c.xmin, ' ', pg_postmaster_start_time(),
  ARRAY(SELECT xmin FROM pg_attribute WHERE attrelid = c.oid),
  ARRAY(SELECT xmin FROM pg_depend WHERE refclassid = c.tableoid AND refobjid = c.oid))
FROM pg_class c WHERE c.oid = {}::regclass AND NOT relhassubclass)sql";

// There is no cursor, because transactions do not commit in the order of their keys.
constexpr std::string_view kSkipBusyRowsSql = R"sql(
SELECT t.{key} AS k, t.xmin::text AS version, {record} AS record FROM {table} t WHERE {condition}
ORDER BY t.{order} LIMIT $2 FOR UPDATE SKIP LOCKED)sql";

// A busy row has an empty version. NOWAIT would instead fail for the whole batch, and write an
// error to the database's log for each search of a standby.
constexpr std::string_view kShowBusyRowsSql = R"sql(
SELECT chosen.k, coalesce(version, '') AS version, coalesce(record, '') AS record
FROM (SELECT t.{key} AS k FROM {table} t WHERE {condition} ORDER BY t.{order} LIMIT $2) chosen
  LEFT JOIN LATERAL (
    SELECT t.xmin::text AS version, {record} AS record FROM {table} t WHERE t.{key} = chosen.k
    FOR UPDATE SKIP LOCKED) free ON true)sql";

constexpr std::string_view kLockRowsSql = R"sql(
WITH locked AS ({rows}),
sized AS (
  SELECT k, version, CASE WHEN octet_length(record) > {record_bytes} THEN '' ELSE record END AS record,
    sum(least(octet_length(record), {record_bytes})) OVER (ROWS UNBOUNDED PRECEDING) <= {batch_bytes} AS fits
  FROM locked)
SELECT array_agg(k::text) FILTER (WHERE fits), array_agg(version) FILTER (WHERE fits),
  array_agg(record) FILTER (WHERE fits), count(*) FROM sized)sql";

TableColumn::Type TypeOfOutput(std::string_view function) {
  if (function == "byteaout") return TableColumn::Type::kBytea;
  if (function == "timestamp_out") return TableColumn::Type::kTimestamp;
  return function == "date_out" ? TableColumn::Type::kDate : TableColumn::Type::kOther;
}

Status CheckInspected(const postgres::Row& row, std::string_view given_name) {
  const std::string_view name = row.Bytes(kTableName);
  if (name.empty()) {
    return InvalidArgument(
        "the table {} does not exist; check the database in postgres.url, or write "
        "postgres:SCHEMA.TABLE",
        given_name);
  }
  if (row.Bytes(kKeyName).empty())
    return InvalidArgument("{} must be a table with a primary key of one column", name);
  if (!row.Bytes(kMissingPrivileges).empty()) {
    return InvalidArgument(
        "the user in postgres.url lacks privileges to read, lock and delete rows: GRANT {} ON {} "
        "to it",
        row.Bytes(kMissingPrivileges), name);
  }
  if (!row.Bytes(kReferencingTable).empty()) {
    return InvalidArgument(
        "a foreign key of {} references {}, whose rows the sink would delete; use a separate table "
        "as the outbox",
        row.Bytes(kReferencingTable), name);
  }
  if (!row.Bytes(kMissingPolicies).empty()) {
    return InvalidArgument(
        "{0} has row security, and the user in postgres.url has no policy for {1}. To allow all "
        "rows: CREATE POLICY sink ON {0} TO <user> USING (true)",
        name, row.Bytes(kMissingPolicies));
  }
  return {};
}

}  // namespace

Status OutboxTable::Begin(postgres::Connection& connection) {
  return connection.ExecuteScript(fmt::format("{}{}", kBeginSql, postgres::kRestoreSearchPathSql));
}

// The delete needs this lock anyway. It does not conflict with the application's reads and writes.
StatusOr<std::string> OutboxTable::BeginOnTable(postgres::Connection& connection) const {
  SLUICE_ASSIGN_OR_RETURN(
      const postgres::Row fingerprint,
      connection.QueryScript(fmt::format(
          "{}{} LOCK {} IN ROW EXCLUSIVE MODE; {}", kBeginSql, postgres::kRestoreSearchPathSql,
          name_, fmt::format(fmt::runtime(kFingerprintSql), name_literal_))));
  return std::string(fingerprint.Bytes(0));
}

StatusOr<OutboxTable> OutboxTable::Inspect(postgres::Connection& connection, std::string_view name,
                                           bool key_grows) {
  SLUICE_ASSIGN_OR_RETURN(const postgres::Row row, connection.Execute(kInspectTableSql, {name}));
  SLUICE_RETURN_IF_ERROR(CheckInspected(row, name));
  OutboxTable table;
  table.name_ = row.Bytes(kTableName);
  table.name_literal_ = row.Bytes(kNameLiteral);
  table.oid_ = row.Bytes(kOid);
  table.key_ = row.Bytes(kKeyName);
  table.key_type_ = row.Bytes(kKeyType);
  table.order_column_ = row.Bytes(key_grows ? kKeyName : kOrderColumn);
  table.is_order_indexed_ = key_grows || row.Bytes(kIsOrderIndexed) == "true";
  table.has_children_ = row.Bytes(kHasChildren) == "true";
  table.has_row_security_ = row.Bytes(kHasRowSecurity) == "true";
  table.server_start_ = row.Int64(kServerStart);
  for (int column = kTableName; column <= kSerials; ++column) {
    table.definition_.append(row.Bytes(column)).push_back('\0');
  }
  const std::vector<std::string_view> outputs = row.Elements(kOutputs);
  const std::vector<std::string_view> serials = row.Elements(kSerials);
  const std::vector<std::string_view> numbers = row.Elements(kNumbers);
  const std::vector<std::string_view> initial_values = row.Elements(kInitialValues);
  for (const std::string_view column : row.Elements(kNames)) {
    const std::size_t i = table.columns_.size();
    table.columns_.push_back(
        {.name = std::string(column),
         .type = TypeOfOutput(outputs[i]),
         .is_serial = serials[i] == "true",
         .version = fmt::format("{} {} {}", table.oid_, numbers[i], outputs[i]),
         .initial_value = std::string(initial_values[i])});
  }
  return table;
}

StatusOr<std::string> OutboxTable::ReadSystemId(postgres::Connection& connection) {
  SLUICE_ASSIGN_OR_RETURN(
      const postgres::Row allowed,
      connection.QueryScript(
          "SELECT has_function_privilege(to_regprocedure('pg_control_system()'), 'EXECUTE')"));
  if (allowed.Bytes(0) != "t") return "";
  SLUICE_ASSIGN_OR_RETURN(
      const postgres::Row row,
      connection.QueryScript("SELECT system_identifier FROM pg_control_system()"));
  return std::string(row.Bytes(0));
}

StatusOr<OutboxBatch> OutboxTable::LockRows(postgres::Connection& connection,
                                            std::string_view record, std::string_view condition,
                                            const RowSelection& selection) const {
  const bool skips = selection.kind == RowSelection::Kind::kAllBut;
  const bool is_in_order = selection.kind == RowSelection::Kind::kOldestBut;
  const std::string rows = fmt::format(
      fmt::runtime(skips ? kSkipBusyRowsSql : kShowBusyRowsSql), fmt::arg("table", name_),
      fmt::arg("key", key_), fmt::arg("order", is_in_order ? order_column_ : key_),
      fmt::arg("record", record), fmt::arg("condition", condition));
  const std::string statement = fmt::format(fmt::runtime(kLockRowsSql), fmt::arg("rows", rows),
                                            fmt::arg("record_bytes", kRecordBytesMax),
                                            fmt::arg("batch_bytes", kOutboxBatchBytes));
  SLUICE_ASSIGN_OR_RETURN(const postgres::Row result,
                          connection.Execute(statement, {postgres::EncodeTextArray(selection.keys),
                                                         postgres::EncodeInt64(selection.count)}));
  const std::vector<std::string_view> keys = result.Elements(0);
  const std::vector<std::string_view> versions = result.Elements(1);
  const std::vector<std::string_view> records = result.Elements(2);
  OutboxBatch batch;
  batch.rows.reserve(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (versions[i].empty()) {
      batch.busy.emplace_back(keys[i]);
      if (is_in_order) return batch;
      continue;
    }
    batch.rows.push_back({std::string(keys[i]), std::string(versions[i]), std::string(records[i])});
    if (!records[i].empty()) continue;
    batch.rows.back().defect =
        fmt::format("the row has more than {} MiB; shorten or delete it", kRecordBytesMax >> 20);
  }
  batch.is_cut = result.Int64(3) > std::ssize(keys);
  return batch;
}

// The subquery hides the number of keys from the planner, which would otherwise prefer a scan of
// the table to its index.
std::string OutboxTable::IsOneOf(std::string_view keys) const {
  return fmt::format("t.{} IN (SELECT value::{} FROM unnest((SELECT {})) value)", key_, key_type_,
                     keys);
}

std::string OutboxTable::IsSelectedByText(const RowSelection& selection) const {
  return fmt::format("t.{}::text {} (SELECT unnest((SELECT $1::text[])))", key_,
                     selection.kind == RowSelection::Kind::kOnly ? "IN" : "NOT IN");
}

StatusOr<OutboxBatch> OutboxTable::Lock(postgres::Connection& connection,
                                        const RowSelection& selection) const {
  const bool uses_index = selection.kind == RowSelection::Kind::kOnly;
  return LockRows(connection, "row_to_json(t.*)::text",
                  uses_index ? IsOneOf("$1::text[]") : IsSelectedByText(selection), selection);
}

StatusOr<OutboxBatch> OutboxTable::LockOneByOne(postgres::Connection& connection,
                                                const RowSelection& selection) const {
  constexpr std::int64_t kRowsMax = 100;  // keeps the transaction short
  RowSelection few = selection;
  few.count = std::min(few.count, kRowsMax);
  SLUICE_ASSIGN_OR_RETURN(OutboxBatch keys,
                          LockRows(connection, "'{}'::text", IsSelectedByText(selection), few));
  const bool is_cut = std::ssize(keys.rows) + std::ssize(keys.busy) == kRowsMax;
  OutboxBatch batch{.rows = {}, .is_cut = is_cut, .busy = std::move(keys.busy)};
  std::int64_t bytes = 0;
  for (OutboxRow& row : keys.rows) {
    if (bytes >= kOutboxBatchBytes) return OutboxBatch{std::move(batch.rows), /*is_cut=*/true};
    SLUICE_RETURN_IF_ERROR(connection.ExecuteScript("SAVEPOINT one_row"));
    StatusOr<OutboxBatch> one = Lock(connection, {RowSelection::Kind::kOnly, {row.key}, 1});
    if (!one.ok() && !IsDataException(connection)) return one;
    SLUICE_RETURN_IF_ERROR(connection.ExecuteScript("ROLLBACK TO one_row; RELEASE one_row"));
    if (one.ok() && !one->rows.empty()) {
      row = std::move(one->rows.front());
    } else {
      row.text.clear();
      row.defect = fmt::format("the row cannot be read: {}", Message(one.status()));
    }
    bytes += std::ssize(row.text);
    batch.rows.push_back(std::move(row));
  }
  return batch;
}

Status OutboxTable::DeleteAndCommit(postgres::Connection& connection,
                                    const std::vector<std::string_view>& keys) const {
  if (!keys.empty()) {
    // A script is one message, so the session stays idle until all of it has arrived. With a long
    // parameter, a run could freeze between two messages, where no timeout frees its locks.
    SLUICE_ASSIGN_OR_RETURN(const std::string array, connection.QuoteTextArray(keys));
    const StatusOr<postgres::Row> row = connection.QueryScript(fmt::format(
        "WITH deleted AS (DELETE FROM {} t WHERE {} RETURNING 1) SELECT count(*) FROM deleted",
        name_, IsOneOf(array)));
    if (absl::IsUnavailable(row.status())) return row.status();
    if (!row.ok()) {
      return WithPrefix(fmt::format("the DELETE of a batch with {} failed", PlaceOf(keys.front())),
                        row.status());
    }
    if (row->Bytes(0) != std::to_string(keys.size())) {
      return FailedPrecondition(
          "a DELETE from {} affected {} rows instead of {}, and was rolled back; check the table's "
          "triggers and row security policies",
          name_, row->Bytes(0), keys.size());
    }
  }
  return connection.ExecuteScript("COMMIT");
}

std::string OutboxTable::PlaceOf(std::string_view key) const {
  return fmt::format("{}, {} {}", name_, key_, Printable(key));
}

}  // namespace sluice::sink_runner
