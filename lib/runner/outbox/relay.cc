// SPDX-License-Identifier: Apache-2.0
#include "runner/outbox/relay.h"

#include <absl/hash/hash.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/counted.h"
#include "runner/create_results.h"
#include "runner/template_checks.h"
#include "sink/src/refusal.h"
#include "sink/src/sink_option_table.h"

namespace sluice::runner {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kTransactionTimeMax{2};
// After this time without a result, the service counts as unreachable. Transactions then end at
// once, and only a few rows are started, in case the failures concern single rows.
constexpr std::chrono::seconds kSilenceMax{1};
constexpr std::int64_t kProbeRowsMax = 16;
// A run that is ending abandons its open rows after this time without a result.
constexpr std::chrono::seconds kEndingSilenceMax{10};
constexpr std::int64_t kFirstBatchRows = 1000;  // their size is not known yet
constexpr int kRowsPerTurn = 64;
constexpr std::chrono::milliseconds kBusyTick{10};
constexpr std::chrono::milliseconds kIdleTick{100};

constexpr std::int64_t kHeldRowsMax = 10'000;
constexpr std::chrono::minutes kHeldTimeMax{1};  // see ReviewHeldRows
constexpr env::BackoffPolicy kHeldRowsBackoff{
    .initial = absl::Seconds(5), .max = absl::Minutes(1), .multiplier = 2};

}  // namespace

OutboxRelay::OutboxRelay(const RunnerOptions& options, const env::Warnings::Receiver& warn)
    : options_(options),
      warn_(warn),
      held_warnings_(warn),
      untyped_json_(warn),
      rows_wanted_(std::min(options.postgres.batch_rows, kFirstBatchRows)) {}

StatusOr<std::unique_ptr<OutboxRelay>> OutboxRelay::Open(const RunnerOptions& options,
                                                         sink::MetricRegistry* metrics,
                                                         const env::Warnings::Receiver& warn,
                                                         FailedRows::TopicCheck check_topic) {
  std::unique_ptr<OutboxRelay> relay(new OutboxRelay(options, warn));
  SLUICE_ASSIGN_OR_RETURN(relay->reader_, OutboxReader::Open(options, warn));
  SLUICE_RETURN_IF_ERROR(relay->AdoptTable());
  if (options.failure_policy != "fail") {
    SLUICE_ASSIGN_OR_RETURN(relay->failed_rows_,
                            FailedRows::Open(options, metrics, warn, std::move(check_topic)));
  }
  SLUICE_ASSIGN_OR_RETURN(
      relay->writer_,
      RowWriter::Open(options, metrics, warn, std::bind_front(&OutboxRelay::IsRefusal, relay.get()),
                      std::bind_front(&OutboxRelay::OnResult, relay.get())));
  const std::shared_ptr<Gauges> gauges = relay->gauges_;
  metrics->SetGauge(kRecordsCreating, [gauges] { return gauges->creating.load(); });
  metrics->SetGauge(kRecordsHeld, [gauges] { return gauges->held.load(); });
  metrics->SetGauge(kSourceDown, [gauges] { return gauges->is_down.load(); });
  return relay;
}

Status OutboxRelay::AdoptTable() {
  const OutboxTable& table = reader_->table();
  if (table.definition() == definition_) return {};
  if (mapper_) warn_(fmt::format("the definition of {} has changed", table.name()));
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> warnings,
                          CheckTemplates(options_, table.columns()));
  SLUICE_ASSIGN_OR_RETURN(RowMapper mapper, RowMapper::Make(options_.mapping, table.columns()));
  const bool has_same_inputs = mapper_ && mapper_->inputs() == mapper.inputs();
  mapper_ = std::move(mapper);
  definition_ = table.definition();
  if (has_same_inputs) return {};
  for (const std::string& warning : warnings) warn_(warning);
  if (!mapper_->missing_column().empty()) {
    warn_(fmt::format("warning: {} has no column \"{}\", which a template needs", table.name(),
                      mapper_->missing_column()));
  }
  if (mapper_->deduplicates_by_serial()) {
    warn_(
        "warning: task-id has a serial column and other fields, so it deduplicates rows. If the "
        "sequence starts again, new rows are deleted as duplicates; omit task-id to prevent that");
  }
  ++definitions_;
  is_guarding_ = options_.has_startup_guard;
  held_since_.reset();
  known_.ReleaseHeld();
  return {};
}

Status OutboxRelay::Run(const std::function<bool()>& is_stopped) {
  failure_.Update(Loop(is_stopped));
  if (known_.count(State::kHeld) > 0) failure_.Update(HeldRowsError());
  failure_.Update(writer_->Close());
  return failure_;
}

Status OutboxRelay::Loop(const std::function<bool()>& is_stopped) {
  while (true) {
    now_ = steady_clock::now();
    if (is_stopped()) is_ending_ = true;
    SLUICE_RETURN_IF_ERROR(writer_->Poll());
    if (failed_rows_ != nullptr) PollFailedRows();
    ReviewHeldRows();
    gauges_->creating = known_.count(State::kOpen);
    gauges_->held = held_since_ ? known_.count(State::kHeld) + known_.count(State::kDue) : 0;
    gauges_->is_down = reader_->is_down() ? 1 : 0;
    if (!began_ && is_over()) {
      stats_.has_reached_end = !is_ending_;
      return {};
    }
    SLUICE_ASSIGN_OR_RETURN(const bool has_worked,
                            began_ ? ContinueTransaction() : BeginTransaction());
    if (has_worked) continue;
    const env::MonotonicTime tick = now_ + (known_.count(State::kOpen) > 0 ? kBusyTick : kIdleTick);
    writer_->WaitUntil(scan_at_ > now_ ? std::min(scan_at_, tick) : tick);
  }
}

void OutboxRelay::PollFailedRows() {
  const FailedRows::Result result = failed_rows_->Poll();
  for (const FailedRow& row : result.rows) {
    known_.Set(known_.at(row.key), result.status.ok() ? State::kDone : State::kDue);
    last_result_ = now_;
  }
  if (!result.status.ok()) Fail(result.status);
}

env::MonotonicTime::duration OutboxRelay::silence() const {
  return known_.count(State::kOpen) > 0 ? now_ - last_result_ : env::MonotonicTime::duration();
}

std::int64_t OutboxRelay::room() const {
  if (is_ending_ || known_.open_bytes() >= kOutboxBatchBytes) return 0;
  std::int64_t most = writer_->max_in_flight();
  if (silence() >= kSilenceMax) most = std::min(most, kProbeRowsMax);
  return most - known_.count(State::kOpen);
}

bool OutboxRelay::is_over() const {
  const std::int64_t open = known_.count(State::kOpen);
  const std::int64_t done = known_.count(State::kDone);
  if (!is_ending_) return is_exhausted_ && open + done + known_.count(State::kDue) == 0;
  return (open == 0 || silence() >= kEndingSilenceMax) && (done == 0 || reader_->is_down());
}

StatusOr<bool> OutboxRelay::BeginTransaction() {
  if (now_ < reader_->retry_at()) return false;
  const bool has_room = room() > 0;
  RowSelection selection{.kind = RowSelection::Kind::kOnly, .keys = {}, .count = rows_wanted_};
  if (known_.count(State::kDone) > 0 || (has_room && known_.count(State::kDue) > 0)) {
    selection.keys = known_.KeysIf([has_room](const KnownRows::Row& row) {
      return row.state() == State::kDone || (has_room && row.state() == State::kDue);
    });
    if (std::ssize(selection.keys) > selection.count) {
      selection.keys.resize(static_cast<std::size_t>(selection.count));
    }
  } else if (has_room && !is_exhausted_ && now_ >= scan_at_ &&
             known_.count(State::kHeld) < kHeldRowsMax) {
    selection.kind = RowSelection::Kind::kAllBut;
    selection.keys = known_.KeysIf([](const KnownRows::Row& /*row*/) { return true; });
  } else {
    return false;
  }
  SLUICE_ASSIGN_OR_RETURN(std::optional<OutboxBatch> batch, reader_->Lock(selection));
  SLUICE_RETURN_IF_ERROR(AdoptTable());
  if (!batch) return true;
  began_ = steady_clock::now();
  next_row_ = 0;
  // The server renders every row that it locks, so with large rows it should not lock many more
  // than fit.
  if (batch->is_cut) {
    rows_wanted_ = std::ssize(batch->rows);
  } else if (std::ssize(batch->rows) == rows_wanted_) {
    rows_wanted_ = std::min(options_.postgres.batch_rows, 2 * rows_wanted_);
  }
  if (selection.kind == RowSelection::Kind::kOnly) {
    TakeKnownRows(selection, *std::move(batch));
    return true;
  }
  batch_ = std::move(batch->rows);
  if (batch_.empty()) {
    is_exhausted_ = options_.stops_when_empty;
    scan_at_ = env::After(*began_, options_.postgres.poll_interval);
  }
  return true;
}

/// While a row was not locked, it may have been changed, deleted or replaced.
void OutboxRelay::TakeKnownRows(const RowSelection& selection, OutboxBatch batch) {
  for (OutboxRow& read : batch.rows) {
    if (!known_.contains(read.key)) continue;  // an equal key with another spelling
    KnownRows::Row& row = known_.Lock(read.key);
    if (row.state() == State::kDone) {
      if (row.version == reader_->VersionOf(read) ||
          row.identity == absl::HashOf(reader_->IdentityOf(read))) {
        continue;
      }
      known_.Set(row, State::kDue);
      ++stats_.records;
    }
    batch_.push_back(std::move(read));
  }
  // The others are gone, or another transaction has them. In that case a search finds them later.
  if (!batch.is_cut) known_.ForgetUnlocked(selection.keys);
}

StatusOr<bool> OutboxRelay::ContinueTransaction() {
  int started = 0;
  for (; started < kRowsPerTurn && next_row_ < batch_.size() && room() > 0; ++started) {
    Start(batch_[next_row_++]);
  }
  const bool has_unstarted = next_row_ < batch_.size() && !is_ending_;
  const bool is_late = now_ - *began_ >= kTransactionTimeMax || silence() >= kSilenceMax;
  if (!is_late && (has_unstarted || known_.open_and_locked() > 0)) return started > 0;

  if (has_unstarted) rows_wanted_ = std::max<std::int64_t>(1, std::ssize(batch_) / 2);
  const std::vector<std::string_view> keys = known_.KeysIf(
      [](const KnownRows::Row& row) { return row.is_locked() && row.state() == State::kDone; });
  SLUICE_ASSIGN_OR_RETURN(const bool has_deleted, reader_->DeleteAndCommit(keys));
  known_.EndTransaction(has_deleted);
  began_.reset();
  batch_.clear();
  return true;
}

void OutboxRelay::Start(OutboxRow& read) {
  if (!known_.contains(read.key)) ++stats_.records;
  KnownRows::Row& row = known_.Lock(read.key);
  // The children of a table can repeat its keys. The delete then fails, because of its count.
  if (row.state() != State::kDue) return;
  const std::string place = reader_->table().PlaceOf(read.key);
  if (!read.defect.empty()) {
    // No policy applies, because there would be no complete copy of the row.
    std::string reason = fmt::format("{}: {}", place, read.defect);
    return failed_rows_ == nullptr ? Fail(FailedPrecondition("{}", reason))
                                   : Hold(row, std::move(reason));
  }
  std::string identity = reader_->IdentityOf(read);
  row.identity = absl::HashOf(identity);
  row.version = reader_->VersionOf(read);
  row.definition = definitions_;
  row.record = {.begin = {}, .text = std::move(read.text), .place = place};
  if (known_.count(State::kOpen) == 0) last_result_ = now_;
  known_.Set(row, State::kOpen);
  StatusOr<RowTask> task = mapper_->Map(row.record, std::move(identity));
  if (!task.ok()) return OnFailed(read.key, nullptr, sink::Failure(task.status()));
  untyped_json_.Check(mapper_->records(), task->task);
  writer_->Add(read.key, *std::move(task));
}

bool OutboxRelay::IsRefusal(const sink::Failure& failure) const {
  // A task with an unknown secret is valid once the secret exists, so it is never dropped.
  return sink::IsInvalidTask(failure) ||
         (options_.keeps_dead_letters() && mapper_->records().IsUnknownSecretOfRecord(failure));
}

void OutboxRelay::OnResult(const std::string& key, const RecordMapper::Task& task,
                           const sink::CreateOutcome& outcome) {
  last_result_ = now_;
  if (outcome) return OnFailed(key, &task, *outcome);
  KnownRows::Row& row = known_.at(key);
  known_.Set(row, State::kDone);
  has_task_ = true;
  if (row.definition == definitions_ && std::exchange(is_guarding_, false)) known_.ReleaseHeld();
}

void OutboxRelay::OnFailed(const std::string& key, const RecordMapper::Task* task,
                           const sink::Failure& cause) {
  KnownRows::Row& row = known_.at(key);
  const std::string error = fmt::format(
      "{}: {}", row.record.place, task != nullptr ? cause.ToString() : cause.links()[0].message);
  const bool is_of_the_row = task == nullptr || IsRefusal(cause);
  if (failed_rows_ == nullptr || !is_of_the_row) {
    known_.Set(row, State::kDue);
    return Fail(Status(cause.code().value_or(absl::StatusCode::kUnknown), error));
  }
  if (is_guarding_) {
    return Hold(row,
                fmt::format("{}. The startup guard holds the row until another one becomes a "
                            "task; with --{} false, it goes to on-failure",
                            error, sink::KeyOf(&sink::WriterOptions::Builder::set_startup_guard)));
  }
  failed_rows_->Add({.key = key,
                     .record = std::move(row.record),
                     .task = task != nullptr ? std::optional(*task) : std::nullopt,
                     .cause = cause});
}

void OutboxRelay::Hold(KnownRows::Row& row, std::string reason) {
  known_.Set(row, State::kHeld);
  held_reason_ = std::move(reason);
  if (!held_since_) held_since_ = now_;
  release_at_ = env::After(now_, kHeldRowsBackoff.Delay(releases_ + 1));
}

void OutboxRelay::ReviewHeldRows() {
  const std::int64_t held = known_.count(State::kHeld);
  const bool is_settled = known_.count(State::kOpen) + known_.count(State::kDue) == 0;
  if (held == 0) {
    if (!is_settled) return;
    held_since_.reset();
    releases_ = 0;
    return;
  }
  if (is_ending_ || began_) return;
  held_warnings_.Add(held_reason_, now_);
  // With dead letters, a bad row must not end the run before a good one arrives. There is none to
  // wait for if a column is missing.
  const bool is_misconfigured = is_guarding_ && (!mapper_->missing_column().empty() ||
                                                 (!options_.keeps_dead_letters() && !has_task_));
  if ((is_misconfigured && now_ - *held_since_ >= kHeldTimeMax) ||
      (held >= kHeldRowsMax && is_settled)) {
    return Fail(HeldRowsError());
  }
  if (now_ < release_at_) return;
  ++releases_;
  known_.ReleaseHeld();
}

void OutboxRelay::Fail(const Status& failure) {
  failure_.Update(failure);
  is_ending_ = true;
}

Status OutboxRelay::HeldRowsError() const {
  const std::int64_t held = known_.count(State::kHeld);
  return FailedPrecondition("{} failed and {} in the table{}: {}", Counted(held, "row"),
                            held == 1 ? "stays" : "stay",
                            has_task_ ? "" : ", and none became a task", held_reason_);
}

}  // namespace sluice::runner
