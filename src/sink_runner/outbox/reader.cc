// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/outbox/reader.h"

#include <absl/hash/hash.h>
#include <absl/strings/str_cat.h>

#include <chrono>
#include <utility>

#include "env/sleep.h"
#include "sluice/status.h"

namespace sluice::sink_runner {
namespace {

constexpr Duration kOutboxStatementTimeout = absl::Minutes(1);
constexpr std::chrono::seconds kOutboxOpenWait{30};
// For changes that the table's fingerprint does not show, such as that of the user's roles.
constexpr std::chrono::seconds kInspectInterval{5};
constexpr std::string_view kLockNotAvailable = "55P03";

bool IsRetried(const Status& status) {
  return absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
}

}  // namespace

OutboxReader::OutboxReader(const RunnerOptions& options, env::Warnings::Receiver warn)
    : table_name_(options.postgres.table),
      key_grows_(options.postgres.key_grows),
      stops_when_empty_(options.stops_when_empty),
      login_{options.postgres.url, options.postgres.password_file, "postgres.url",
             "postgres.password-file"},
      warnings_(std::move(warn)) {}

StatusOr<std::unique_ptr<OutboxReader>> OutboxReader::Open(const RunnerOptions& options,
                                                           env::Warnings::Receiver warn) {
  std::unique_ptr<OutboxReader> reader(new OutboxReader(options, std::move(warn)));
  SLUICE_RETURN_IF_ERROR(postgres::CheckLogin(reader->login_));
  const auto deadline = std::chrono::steady_clock::now() + kOutboxOpenWait;
  for (Status status = reader->Connect(); !status.ok(); status = reader->Connect()) {
    // A database that responds, but has the table locked, is waited for.
    if (!reader->is_table_locked() && std::chrono::steady_clock::now() >= deadline) return status;
    SLUICE_RETURN_IF_ERROR(reader->Recover(status));
    env::SleepFor(absl::FromChrono(reader->retry_at_ - std::chrono::steady_clock::now()));
  }
  return reader;
}

Status OutboxReader::Connect() {
  SLUICE_ASSIGN_OR_RETURN(
      connection_, postgres::Connection::Open(login_, kOutboxStatementTimeout, is_cancelled_));
  ++connections_;
  if (connection_->IsRemotePlaintext()) {
    warnings_.Add(
        "the connection to PostgreSQL is not encrypted; add sslmode=verify-full to postgres.url",
        std::chrono::steady_clock::now());
  }
  return InspectInOwnTransaction().status();
}

StatusOr<bool> OutboxReader::Inspect() {
  SLUICE_ASSIGN_OR_RETURN(OutboxTable table,
                          OutboxTable::Inspect(*connection_, table_name_, key_grows_));
  if (table.server_start() != table_.server_start()) {
    SLUICE_ASSIGN_OR_RETURN(system_id_, OutboxTable::ReadSystemId(*connection_));
  }
  inspect_at_ = std::chrono::steady_clock::now() + kInspectInterval;
  const bool has_changed = table.definition() != table_.definition();
  table_ = std::move(table);
  return has_changed;
}

StatusOr<bool> OutboxReader::InspectInOwnTransaction() {
  SLUICE_RETURN_IF_ERROR(OutboxTable::Begin(*connection_));
  SLUICE_ASSIGN_OR_RETURN(const bool has_changed, Inspect());
  SLUICE_RETURN_IF_ERROR(connection_->ExecuteScript("COMMIT"));
  return has_changed;
}

StatusOr<std::optional<OutboxBatch>> OutboxReader::TryLock(const RowSelection& selection,
                                                           bool is_one_by_one) {
  if (connection_ == nullptr) SLUICE_RETURN_IF_ERROR(Connect());
  if (selection.kind == RowSelection::Kind::kOldestBut && table_.order_column().empty()) {
    return std::nullopt;  // the new connection has found it dropped
  }
  std::string fingerprint;
  StatusOr<OutboxBatch> batch = [&]() -> StatusOr<OutboxBatch> {
    SLUICE_ASSIGN_OR_RETURN(fingerprint, table_.BeginOnTable(*connection_));
    return is_one_by_one ? table_.LockOneByOne(*connection_, selection)
                         : table_.Lock(*connection_, selection);
  }();
  if (!batch.ok()) {
    if (IsRetried(batch.status())) return batch.status();
    const bool is_of_a_value = IsDataException(*connection_);
    SLUICE_RETURN_IF_ERROR(connection_->ExecuteScript("ROLLBACK"));
    // The statement may no longer fit the table. If that is unusable, the check says why.
    SLUICE_ASSIGN_OR_RETURN(const bool has_changed, InspectInOwnTransaction());
    if (has_changed) return std::nullopt;
    if (is_of_a_value && !is_one_by_one) return TryLock(selection, /*is_one_by_one=*/true);
    return batch.status();
  }
  const bool may_have_changed =
      fingerprint.empty() ? !batch->rows.empty() : fingerprint != fingerprint_;
  if (may_have_changed || (batch->rows.empty() && stops_when_empty_) ||
      std::chrono::steady_clock::now() >= inspect_at_) {
    SLUICE_ASSIGN_OR_RETURN(const bool has_changed, Inspect());
    fingerprint_ = std::move(fingerprint);
    if (has_changed) {
      SLUICE_RETURN_IF_ERROR(connection_->ExecuteScript("ROLLBACK"));
      return std::nullopt;
    }
  }
  return *std::move(batch);
}

StatusOr<std::optional<OutboxBatch>> OutboxReader::Lock(const RowSelection& selection) {
  StatusOr<std::optional<OutboxBatch>> batch = TryLock(selection, /*is_one_by_one=*/false);
  if (batch.ok()) return batch;
  SLUICE_RETURN_IF_ERROR(Recover(batch.status()));
  return std::nullopt;
}

StatusOr<bool> OutboxReader::DeleteAndCommit(const std::vector<std::string_view>& keys) {
  if (const Status deleted = table_.DeleteAndCommit(*connection_, keys); !deleted.ok()) {
    SLUICE_RETURN_IF_ERROR(Recover(deleted));
    return false;
  }
  is_down_ = false;
  backoff_.Reset();
  return true;
}

bool OutboxReader::is_table_locked() const {
  return connection_ != nullptr && connection_->sqlstate() == kLockNotAvailable;
}

Status OutboxReader::Recover(const Status& status) {
  is_down_ = true;
  // The connection is kept while a migration runs, so that VersionOf stays the same.
  const bool is_locked = is_table_locked();
  if (!is_locked || !connection_->ExecuteScript("ROLLBACK").ok()) connection_.reset();
  if (!IsRetried(status)) return status;
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  warnings_.Add(is_locked ? fmt::format("another transaction has locked {}; retrying", table_name_)
                          : fmt::format("{}; retrying", Message(status)),
                now);
  if (is_locked) backoff_.Reset();  // the statement has waited already
  retry_at_ = env::After(now, backoff_.Next(random_));
  return {};
}

std::string OutboxReader::IdentityOf(const OutboxRow& row) const {
  return absl::StrCat(system_id_, " ", table_.oid(), " ", row.xmin, " ",
                      ValuesOfRow(row.text, table_.columns()));
}

std::size_t OutboxReader::VersionOf(const OutboxRow& row) const {
  return absl::HashOf(connections_, table_.server_start(), table_.oid(), row.xmin);
}

}  // namespace sluice::sink_runner
