// SPDX-License-Identifier: Apache-2.0
#include "journal/postgres_session.h"

#include <algorithm>
#include <utility>

#include "base/printable.h"
#include "base/text.h"
#include "journal/postgres_layout.h"
#include "journal/postgres_rules.h"
#include "journal/refusals.h"
#include "sluice/env/system.h"

namespace sluice::journal {
namespace {

using postgres::EncodeInt64;
using postgres::Row;

constexpr std::string_view kTrue = "\1";
constexpr std::string_view kOtherTable = "add table=NAME to the parameters of --journal";

constexpr std::string_view kInspectSql = R"sql(
SELECT current_setting('server_version_num')::bigint, current_setting('transaction_read_only')::bool,
  current_setting('fsync')::bool, current_setting('full_page_writes')::bool,
  current_setting('synchronous_commit'), current_setting('synchronous_standby_names') <> '',
  (SELECT min(relname::text) FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r'
     AND relname ~ '^{}_(state|segment_[0-9]+)$' AND pg_table_is_visible(oid)),
  {}, pg_backend_pid()::bigint, EXISTS (SELECT FROM pg_stat_replication))sql";

// The query has one snapshot, with all or nothing of what another node is creating.
constexpr std::string_view kFindTablesSql = R"sql(
{1}
SELECT quote_ident(nspname), quote_literal(quote_ident(nspname)), count(relname)
FROM unnest(current_schemas(false)) WITH ORDINALITY AS path (nspname, place)
  JOIN pg_namespace USING (nspname)
  LEFT JOIN pg_class ON relnamespace = pg_namespace.oid AND relname IN ('{0}', '{0}_state')
GROUP BY nspname, place ORDER BY count(relname) = 0, place LIMIT 1)sql";

constexpr std::string_view kHasCurrentRoutinesSql = R"sql(
SELECT count(*) = 5 AND bool_or(strpos(prosrc, $2::text) > 0 AND strpos(prosrc, $3::text) > 0) FROM pg_proc
WHERE pronamespace = $1::text::regnamespace AND proname ~ '^{}_(begin|tail|append|read|trim)$')sql";

constexpr std::string_view kBoundsSql = R"sql(
SELECT record_offset + 1, appended_at, (SELECT min(record_offset) FROM {0})
FROM {0} ORDER BY record_offset DESC LIMIT 1)sql";

// Frees the connection slot of a node that has vanished, or that no longer reads. A statement
// timeout would end the wait for a synchronous replica, and expose an unconfirmed record.
constexpr std::string_view kSessionSettingsSql =
    "SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 4; "
    "SET tcp_user_timeout = 30000; SET statement_timeout = 0";

}  // namespace

PostgresSession::PostgresSession(Options options, const std::atomic<bool>& is_cancelled,
                                 env::Warnings& warnings)
    : options_(std::move(options)), is_cancelled_(is_cancelled), warnings_(warnings) {}

void PostgresSession::Warn(std::string_view text) { warnings_.Add(text, env::SteadyClock().Now()); }

Status PostgresSession::Connect() {
  SLUICE_ASSIGN_OR_RETURN(
      connection_, postgres::Connection::Open(options_.login, options_.timeout, is_cancelled_));
  is_listening_ = false;
  SLUICE_RETURN_IF_ERROR(Inspect());
  return is_pooled_ ? Status() : connection_->ExecuteScript(std::string(kSessionSettingsSql));
}

Status PostgresSession::Inspect() {
  SLUICE_ASSIGN_OR_RETURN(const Row row, connection_->Execute(fmt::format(
                                             kInspectSql, options_.table, kDurabilitySql)));
  const PostgresSettings settings{.version = row.Int64(0),
                                  .is_read_only = row.Bytes(1) == kTrue,
                                  .has_fsync = row.Bytes(2) == kTrue,
                                  .has_full_page_writes = row.Bytes(3) == kTrue,
                                  .synchronous_commit = std::string(row.Bytes(4)),
                                  .has_synchronous_standbys = row.Bytes(5) == kTrue,
                                  .unlogged_table = std::string(row.Bytes(6))};
  SLUICE_RETURN_IF_ERROR(CheckPostgres(settings, options_.trusts_storage));
  checked_durability_ = row.Bytes(7);
  is_pooled_ = row.Int64(8) != connection_->backend_pid();
  if (row.Bytes(9) == kTrue && !settings.has_synchronous_standbys) {
    Warn(
        "PostgreSQL replicates asynchronously; a failover to such a replica can lose acknowledged "
        "records, and then needs `sluice cluster recover`. Set synchronous_standby_names");
  }
  if (connection_->IsRemotePlaintext()) {
    Warn(
        "the connection to PostgreSQL is not encrypted, and carries all data and the secret of the "
        "nodes; add sslmode=verify-full to --journal");
  }
  return {};
}

std::string PostgresSession::NameOf(std::string_view suffix) const {
  return fmt::format(R"({}."{}{}")", schema_.identifier, options_.table, suffix);
}

StatusOr<int> PostgresSession::FindTables() {
  SLUICE_ASSIGN_OR_RETURN(const Row row,
                          connection_->QueryScript(fmt::format(kFindTablesSql, options_.table,
                                                               postgres::kRestoreSearchPathSql)));
  schema_ = {std::string(row.Bytes(0)), std::string(row.Bytes(1))};
  return ParseNumber<int>(row.Bytes(2)).value_or(0);
}

StatusOr<Bounds> PostgresSession::OpenTable(std::string_view cluster) {
  const std::string& table = options_.table;
  SLUICE_ASSIGN_OR_RETURN(int tables, FindTables());
  if (tables == 0) {
    const Status created =
        schema_.identifier.empty()
            ? FailedPrecondition("the user can use no schema of its search_path")
            : connection_->ExecuteScript(PostgresLayoutScript(schema_, table, cluster));
    if (absl::IsFailedPrecondition(created)) {
      return FailedPrecondition(
          "cannot create the table {}: {}. Make the user the owner of the database, or grant it "
          "CREATE on a schema of its search_path",
          table, Message(created));
    }
    if (!absl::IsAlreadyExists(created)) SLUICE_RETURN_IF_ERROR(created);  // another node was first
    SLUICE_ASSIGN_OR_RETURN(tables, FindTables());
  }
  if (tables < 2) {
    return FailedPrecondition(
        "the table {0} or {0}_state belongs to another program, or is the rest of a dropped "
        "journal: {1}",
        table, kOtherTable);
  }
  SLUICE_RETURN_IF_ERROR(CheckState(cluster));
  SLUICE_RETURN_IF_ERROR(UpdateRoutines());
  SLUICE_ASSIGN_OR_RETURN(const Row row, connection_->Execute(fmt::format(kBoundsSql, NameOf())));
  const Bounds bounds{.first = row.Int64(2), .end = row.Int64(0)};
  tail_offset_ = bounds.end - 1;
  tail_at_ = row.Int64(1);
  return bounds;
}

Status PostgresSession::CheckState(std::string_view cluster) {
  const std::string& table = options_.table;
  const StatusOr<Row> state = connection_->Execute(
      "SELECT layout, cluster_name, has_table_privilege(tableoid, 'UPDATE') FROM " +
      NameOf("_state"));
  if (absl::IsFailedPrecondition(state.status()) || (state.ok() && state->Bytes(2) != kTrue)) {
    return FailedPrecondition(
        "cannot use the table {}: {}. Connect as the user that created it, or {}", table,
        state.ok() ? "permission denied" : Message(state.status()), kOtherTable);
  }
  SLUICE_RETURN_IF_ERROR(state.status());
  if (state->Int64(0) != kPostgresLayout) {
    return FailedPrecondition("the table {} has layout {}, and this node knows only {}: upgrade it",
                              table, state->Int64(0), kPostgresLayout);
  }
  if (state->Bytes(1) == cluster) return {};
  return FailedPrecondition(
      "the table {} belongs to the cluster \"{}\", and this node is set up for \"{}\": correct "
      "--cluster-name or, for a second cluster in this database, {}",
      table, Printable(state->Bytes(1)), cluster, kOtherTable);
}

Status PostgresSession::UpdateRoutines() {
  SLUICE_ASSIGN_OR_RETURN(
      const Row row,
      connection_->Execute(fmt::format(kHasCurrentRoutinesSql, options_.table),
                           {schema_.identifier, kRoutinesRevision, schema_.literal}));
  if (row.Bytes(0) == kTrue) return {};
  const std::string script = PostgresRoutinesScript(schema_, options_.table);
  Status status = connection_->ExecuteScript(script);
  if (!absl::IsFailedPrecondition(status)) return status;
  Warn(
      fmt::format("cannot replace the outdated procedures of {}: {}. Until their owner runs the "
                  "SQL on this node's standard error, dumps and reindexing can block writes",
                  options_.table, Message(status)));
  if (options_.show_script) options_.show_script(fmt::format("BEGIN;{}COMMIT;\n", script));
  return {};
}

StatusOr<Row> PostgresSession::Call(std::string_view procedure, std::string_view argument) {
  StatusOr<Row> row =
      connection_->Execute(fmt::format("CALL {}($1, $2, $3, NULL)", NameOf(procedure)),
                           {EncodeInt64(tail_offset_), EncodeInt64(tail_at_), argument});
  if (!row.ok()) return ExplainFailedCall(row.status());
  tail_offset_ = row->Int64(0);
  tail_at_ = row->Int64(1);
  return row;
}

Status PostgresSession::ExplainFailedCall(const Status& status) {
  bool is_lost = absl::IsOutOfRange(status);
  if (absl::IsNotFound(status)) {  // which may also concern a routine, or a name that one resolves
    const StatusOr<Row> missing =
        connection_->Execute("SELECT to_regclass($1::text) IS NULL", {NameOf()});
    is_lost = missing.ok() && missing->Bytes(0) == kTrue;
  }
  if (is_lost) {
    Warn(Message(status));
    return refusal::TailLost(std::max<Offset>(tail_offset_, 0));
  }
  if (absl::IsResourceExhausted(status)) {
    return Unavailable("{}. The database is full: add space. A lower cluster.retention needs less",
                       Message(status));
  }
  return Unavailable("{}", Message(status));
}

StatusOr<Offset> PostgresSession::Append(std::string_view record) {
  SLUICE_ASSIGN_OR_RETURN(const Row row, Call("_append", record));
  if (row.Bytes(2) == checked_durability_) return tail_offset_;
  return Unavailable("the durability settings of PostgreSQL have changed, and are checked again");
}

StatusOr<PostgresSession::Batch> PostgresSession::Read(Offset first) {
  SLUICE_ASSIGN_OR_RETURN(Row row, Call("_read", EncodeInt64(first)));
  std::vector<std::string_view> records = row.Elements(2);
  if (records.empty() && first != tail_offset_ + 1) {
    return OutOfRange("the table {} does not have offset {}", options_.table, first);
  }
  return Batch{first, std::move(records), std::move(row)};
}

Status PostgresSession::Trim(Duration retention) {
  return connection_
      ->Execute(fmt::format("CALL {}($1)", NameOf("_trim")), {EncodeInt64(ToMicros(retention))})
      .status();
}

Status PostgresSession::Listen(bool is_wanted) {
  if (is_pooled_ || is_wanted == is_listening_) return {};
  is_listening_ = is_wanted;
  return connection_->ExecuteScript(
      fmt::format(R"({} "{}")", is_wanted ? "LISTEN" : "UNLISTEN", options_.table));
}

}  // namespace sluice::journal
