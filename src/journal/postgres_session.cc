// SPDX-License-Identifier: Apache-2.0
#include "journal/postgres_session.h"

#include <algorithm>
#include <utility>

#include "base/printable.h"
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

// With one snapshot, which has all or nothing of what another node is creating.
constexpr std::string_view kCountTablesSql = R"sql(
SELECT count(*) FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
WHERE relname IN ('{0}', '{0}_state') AND nspname = ANY (current_schemas(false)))sql";

constexpr std::string_view kBoundsSql = R"sql(
SELECT record_offset + 1, appended_at, (SELECT min(record_offset) FROM "{0}")
FROM "{0}" ORDER BY record_offset DESC LIMIT 1)sql";

// Frees the connection slot of a node that has vanished, or that no longer reads.
constexpr std::string_view kKeepaliveSql =
    "SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 4; "
    "SET tcp_user_timeout = 30000";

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
  return is_pooled_ ? Status() : connection_->ExecuteScript(std::string(kKeepaliveSql));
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
        "records, and then stops the cluster. Set synchronous_standby_names");
  }
  if (connection_->IsRemotePlaintext()) {
    Warn(
        "the connection to PostgreSQL is not encrypted, and carries all data and the secret of the "
        "nodes; add sslmode=verify-full to --journal");
  }
  return {};
}

StatusOr<Bounds> PostgresSession::OpenTable(std::string_view cluster) {
  const std::string& table = options_.table;
  SLUICE_ASSIGN_OR_RETURN(Row tables, connection_->Execute(fmt::format(kCountTablesSql, table)));
  if (tables.Int64(0) == 0) {
    const Status created = connection_->ExecuteScript(PostgresLayoutScript(table, cluster));
    if (absl::IsFailedPrecondition(created)) {
      return FailedPrecondition(
          "cannot create the table {}: {}. Make the user the owner of the database, or grant it "
          "CREATE on a schema of its search_path",
          table, Message(created));
    }
    if (!absl::IsAlreadyExists(created)) SLUICE_RETURN_IF_ERROR(created);  // another node was first
    SLUICE_ASSIGN_OR_RETURN(tables, connection_->Execute(fmt::format(kCountTablesSql, table)));
  }
  if (tables.Int64(0) < 2) {
    return FailedPrecondition(
        "the table {0} or {0}_state belongs to another program, or is the rest of a dropped "
        "journal: {1}",
        table, kOtherTable);
  }
  SLUICE_RETURN_IF_ERROR(CheckState(cluster));
  SLUICE_ASSIGN_OR_RETURN(const Row row, connection_->Execute(fmt::format(kBoundsSql, table)));
  const Bounds bounds{.first = row.Int64(2), .end = row.Int64(0)};
  tail_offset_ = bounds.end - 1;
  tail_at_ = row.Int64(1);
  return bounds;
}

Status PostgresSession::CheckState(std::string_view cluster) {
  const std::string& table = options_.table;
  const StatusOr<Row> state = connection_->Execute(
      fmt::format(R"(SELECT layout, cluster_name, has_table_privilege('"{0}_state"', 'UPDATE') )"
                  R"(FROM "{0}_state")",
                  table));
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

StatusOr<Row> PostgresSession::Call(std::string_view procedure, std::string_view argument) {
  StatusOr<Row> row = connection_->Execute(
      fmt::format(R"(CALL "{}_{}"($1, $2, $3, NULL))", options_.table, procedure),
      {EncodeInt64(tail_offset_), EncodeInt64(tail_at_), argument});
  if (row.ok()) {
    tail_offset_ = row->Int64(0);
    tail_at_ = row->Int64(1);
    return row;
  }
  if (absl::IsOutOfRange(row.status()) || absl::IsNotFound(row.status())) {
    Warn(Message(row.status()));
    return refusal::TailLost(std::max<Offset>(tail_offset_, 0));
  }
  if (absl::IsResourceExhausted(row.status())) {
    return Unavailable("{}. The database is full: add space. A lower cluster.retention needs less",
                       Message(row.status()));
  }
  return Unavailable("{}", Message(row.status()));
}

StatusOr<Offset> PostgresSession::Append(std::string_view record) {
  SLUICE_ASSIGN_OR_RETURN(const Row row, Call("append", record));
  if (row.Bytes(2) == checked_durability_) return tail_offset_;
  return Unavailable("the durability settings of PostgreSQL have changed, and are checked again");
}

StatusOr<PostgresSession::Batch> PostgresSession::Read(Offset first) {
  SLUICE_ASSIGN_OR_RETURN(Row row, Call("read", EncodeInt64(first)));
  std::vector<std::string_view> records = row.Elements(2);
  if (records.empty() && first != tail_offset_ + 1) {
    return OutOfRange("the table {} does not have offset {}", options_.table, first);
  }
  return Batch{first, std::move(records), std::move(row)};
}

Status PostgresSession::Trim(Duration retention) {
  return connection_
      ->Execute(fmt::format(R"(CALL "{}_trim"($1))", options_.table),
                {EncodeInt64(ToMicros(retention))})
      .status();
}

Status PostgresSession::Listen(bool is_wanted) {
  if (is_pooled_ || is_wanted == is_listening_) return {};
  is_listening_ = is_wanted;
  return connection_->ExecuteScript(
      fmt::format(R"({} "{}")", is_wanted ? "LISTEN" : "UNLISTEN", options_.table));
}

}  // namespace sluice::journal
