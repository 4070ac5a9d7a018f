// SPDX-License-Identifier: Apache-2.0
#include "runner/postgres_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/status.h"
#include "env/sleep.h"
#include "runner/file_source.h"

namespace sluice::runner {
namespace {

constexpr Duration kOutboxStatementTimeout = absl::Minutes(1);
constexpr std::chrono::seconds kOutboxOpenWait{30};
constexpr std::chrono::seconds kBatchTimeMax{10};
// The startup guard keeps a transaction open, and may do so up to these limits.
constexpr std::chrono::minutes kHeldTimeMax{1};
constexpr std::size_t kHeldRowsMax = 10'000;

}  // namespace

PostgresSource::PostgresSource(const RunnerOptions& options,
                               std::function<void(std::string_view)> warn)
    : options_(options.postgres),
      stops_when_empty_(options.stops_when_empty),
      login_{options_.url, options_.password_file, "postgres.url", "postgres.password-file"},
      warnings_(std::move(warn)) {}

StatusOr<std::unique_ptr<PostgresSource>> PostgresSource::Make(
    const RunnerOptions& options, std::function<void(std::string_view)> warn) {
  std::unique_ptr<PostgresSource> source(new PostgresSource(options, std::move(warn)));
  SLUICE_RETURN_IF_ERROR(postgres::CheckLogin(source->login_));
  const auto deadline = std::chrono::steady_clock::now() + kOutboxOpenWait;
  for (Status status = source->Connect(); !status.ok(); status = source->Connect()) {
    if (!absl::IsUnavailable(status) || std::chrono::steady_clock::now() >= deadline) return status;
    source->EndTransaction(status);
    env::SleepFor(absl::FromChrono(source->fetch_at_ - std::chrono::steady_clock::now()));
  }
  if (options.mapping.task_id.empty() && source->default_task_id().empty()) {
    return InvalidArgument(
        "--task-id is required, because {} has no column `id uuid NOT NULL`. Use values that are "
        "never reused: a serial number starts again after a restore, and new rows would be "
        "discarded as duplicates",
        options.postgres.table);
  }
  return source;
}

Status PostgresSource::Connect() {
  SLUICE_ASSIGN_OR_RETURN(
      connection_, postgres::Connection::Open(login_, kOutboxStatementTimeout, is_cancelled_));
  if (connection_->IsRemotePlaintext()) {
    warnings_.Add(
        "the connection to PostgreSQL is not encrypted; add sslmode=verify-full to postgres.url",
        std::chrono::steady_clock::now());
  }
  SLUICE_ASSIGN_OR_RETURN(table_, OutboxTable::Inspect(*connection_, options_.table));
  return {};
}

Status PostgresSource::Seek(const SourcePosition& /*position*/) {
  return FailedPrecondition("a table has no checkpoints");
}

Status PostgresSource::Fetch() {
  if (connection_ == nullptr) SLUICE_RETURN_IF_ERROR(Connect());
  if (!began_) {
    SLUICE_RETURN_IF_ERROR(OutboxTable::Begin(*connection_));
    began_ = std::chrono::steady_clock::now();
  }
  SLUICE_ASSIGN_OR_RETURN(rows_, table_.Lock(*connection_, rows_wanted_, KeysBefore(next_offset_)));
  next_row_ = 0;
  // The server renders every row that it locks, so with large rows it should not lock many more
  // than fit.
  rows_wanted_ =
      std::min(options_.batch_rows, rows_.is_cut ? std::ssize(rows_.keys) : 2 * rows_wanted_);
  return {};
}

StatusOr<RecordSource::Outcome> PostgresSource::Next(Duration timeout, Record* record) {
  SLUICE_RETURN_IF_ERROR(failure_);
  if (next_row_ == rows_.keys.size()) {
    const Duration wait = absl::FromChrono(fetch_at_ - std::chrono::steady_clock::now());
    if (wait > absl::ZeroDuration()) env::SleepFor(std::min(wait, timeout));
    if (wait > timeout) return Outcome::kNotYet;
    if (const Status fetched = Fetch(); !fetched.ok()) {
      EndTransaction(fetched);
      return Outcome::kNotYet;
    }
    if (rows_.keys.empty()) {
      fetch_at_ = env::After(std::chrono::steady_clock::now(), options_.poll_interval);
      if (held_.empty()) Settle(position());
      return stops_when_empty_ ? Outcome::kEnd : Outcome::kNotYet;
    }
  }
  const std::string_view key = rows_.keys[next_row_];
  const std::string_view text = rows_.records[next_row_++];
  if (text.empty()) {
    // No policy applies, because the dead letter would be truncated and the only copy deleted.
    return FailedPrecondition("{}: the row has more than {} MiB; shorten or delete it",
                              table_.PlaceOf(key), kRecordBytesMax >> 20);
  }
  *record = {.begin = position(), .text = std::string(text), .place = table_.PlaceOf(key)};
  held_.emplace_hint(held_.end(), next_offset_++, key);
  return Outcome::kRecord;
}

std::vector<std::string> PostgresSource::KeysBefore(std::uint64_t offset) const {
  std::vector<std::string> keys;
  for (const auto& [at, key] : held_) {
    if (at < offset) keys.push_back(key);
  }
  return keys;
}

// The commit also unlocks the rest of the batch, which is therefore read again.
void PostgresSource::Settle(const SourcePosition& position) {
  if (began_) EndTransaction(table_.DeleteAndCommit(*connection_, KeysBefore(position.offset)));
}

void PostgresSource::EndTransaction(const Status& status) {
  began_.reset();
  rows_ = {};
  next_row_ = 0;
  held_.clear();
  if (status.ok()) return backoff_.Reset();
  connection_.reset();
  if (!absl::IsUnavailable(status) && !absl::IsResourceExhausted(status))
    return failure_.Update(status);
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  warnings_.Add(fmt::format("{}; retrying", Message(status)), now);
  fetch_at_ = env::After(now, backoff_.Next(random_));
}

RecordSource::Unsettled PostgresSource::unsettled() const {
  if (held_.empty()) return Unsettled::kNone;
  // A slow queue gets a part of the batch, so that the transaction ends long before its timeout.
  const bool is_slow = began_ && std::chrono::steady_clock::now() >= *began_ + kBatchTimeMax;
  return next_row_ == rows_.keys.size() ? Unsettled::kMany
         : is_slow                      ? Unsettled::kSome
                                        : Unsettled::kNone;
}

bool PostgresSource::is_full() const {
  return held_.size() >= kHeldRowsMax ||
         (began_ && std::chrono::steady_clock::now() >= *began_ + kHeldTimeMax);
}

}  // namespace sluice::runner
