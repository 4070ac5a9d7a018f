// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/outbox/relay.h"

#include <absl/container/flat_hash_set.h>
#include <absl/hash/hash.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "base/counted.h"
#include "sink/src/sink_option_table.h"
#include "sink_runner/mapping/template_checks.h"
#include "sink_runner/run/create_results.h"
#include "sink_runner/run/record_fate.h"
#include "sluice/sink/order_key.h"

namespace sluice::sink_runner {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kTransactionTimeMax{2};
// After this time without a result, the service counts as unreachable. Transactions then end at
// once, and only a few rows are started, in case the failures concern single rows.
constexpr std::chrono::seconds kSilenceMax{1};
constexpr std::int64_t kProbeRowsMax = 16;
// The least time between two transactions for known rows, unless the first has brought results.
constexpr std::chrono::milliseconds kRelockPause{100};
// A known row that stays busy for longer is not in the transaction of another run.
constexpr std::chrono::seconds kBusyTimeMax = kTransactionTimeMax + std::chrono::seconds(1);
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
constexpr std::chrono::seconds kEmptyCreateTimeout{2};

/// Sends a create without a task, which the server refuses if it gets it.
bool DoCreatesWork(const sink::SinkClient& client, const std::string& queue) {
  const auto creator = client.make_creator();
  if (!creator.ok()) return false;
  google::cloud::tasks::v2::CreateTaskRequest request;
  request.set_parent(queue);
  std::promise<bool> result;
  std::future<bool> is_refused = result.get_future();
  const auto call = (*creator)->Create(
      request, steady_clock::now() + kEmptyCreateTimeout,
      [result = std::move(result)](const sink::CreateOutcome& outcome) mutable {
        result.set_value(outcome && outcome->code() == absl::StatusCode::kInvalidArgument);
      });
  return call.ok() && is_refused.get();
}

}  // namespace

OutboxRelay::OutboxRelay(const RunnerOptions& options, const env::Warnings::Receiver& warn)
    : options_(options),
      warn_(warn),
      held_warnings_(warn),
      untyped_json_(warn),
      order_(options.queue, warn),
      rows_wanted_(std::min(options.postgres.batch_rows, kFirstBatchRows)) {}

StatusOr<std::unique_ptr<OutboxRelay>> OutboxRelay::Open(const RunnerOptions& options,
                                                         sink::MetricRegistry* metrics,
                                                         const env::Warnings::Receiver& warn,
                                                         FailedRecords::TopicCheck check_topic) {
  std::unique_ptr<OutboxRelay> relay(new OutboxRelay(options, warn));
  SLUICE_ASSIGN_OR_RETURN(relay->reader_, OutboxReader::Open(options, warn));
  SLUICE_RETURN_IF_ERROR(relay->AdoptTable());
  SLUICE_ASSIGN_OR_RETURN(const SinkEnvironment environment, RealSinkEnvironment(options, warn));
  const auto keeps_retrying = [waits = options.waits_for_service] { return waits; };
  SLUICE_ASSIGN_OR_RETURN(
      relay->writer_,
      RecordWriter::Open(options, environment, metrics, warn,
                         {.is_refusal = std::bind_front(&OutboxRelay::IsRefusal, relay.get()),
                          .keeps_retrying = keeps_retrying,
                          .on_result = std::bind_front(&OutboxRelay::OnResult, relay.get()),
                          .may_send = std::bind_front(&OutboxRelay::MaySend, relay.get())}));
  relay->read_order_ = std::bind_front(environment.client.read_order, relay->writer_->queue());
  relay->do_creates_work_ = std::bind_front(DoCreatesWork, environment.client, options.queue);
  SLUICE_RETURN_IF_ERROR(relay->UpdateOrder());
  if (PolicyOf(options) != FailurePolicy::kFail) {
    SLUICE_ASSIGN_OR_RETURN(relay->failed_rows_,
                            FailedRecords::Open(options, environment, metrics, warn,
                                                {.mailbox = relay->writer_->mailbox(),
                                                 .keeps_retrying = keeps_retrying,
                                                 .check_topic = std::move(check_topic)}));
  }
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
    has_locks_ = began_ && now_ - *began_ < kTransactionTimeMax && reader_->HasLocks();
    SLUICE_RETURN_IF_ERROR(writer_->Poll());
    if (failed_rows_ != nullptr) PollFailedRows();
    ReviewHeldRows();
    gauges_->creating = known_.count(State::kOpen);
    gauges_->held = held_since_ ? known_.count(State::kHeld) + known_.count(State::kDue) : 0;
    gauges_->is_down = reader_->is_down() || order_.is_stuck() ? 1 : 0;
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
  const FailedRecords::Result result = failed_rows_->Poll();
  for (const FailedRecord& row : result.records) {
    known_.Set(known_.at(std::get<std::string>(row.id)),
               result.status.ok() ? State::kDone : State::kDue);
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

Status OutboxRelay::UpdateOrder() {
  const bool was_wanted = order_.is_wanted();
  order_.SetAnswer(read_order_());
  order_.ReviewWait(do_creates_work_, steady_clock::now());
  // The open creates wait in lines that are no longer needed, or lack those that are needed now.
  if (order_.is_wanted() != was_wanted) {
    known_.WithdrawIf([](const KnownRows::Row& /*row*/) { return true; });
  }
  return order_.Adopt(reader_->table());
}

std::optional<RowSelection> OutboxRelay::SelectRows() const {
  using Kind = RowSelection::Kind;
  const bool has_room = room() > 0;
  const bool has_due = has_room && known_.count(State::kDue) > 0;
  const bool is_ordered = order_.is_kept();
  // In an ordered queue, only a search gives a due row its place.
  const bool takes_due = has_due && !is_ordered;
  if (now_ >= relock_at_ && (known_.count(State::kDone) > 0 || known_.needs_locks() || takes_due)) {
    // The creates that wait for their key can follow at once, unless the service is unreachable.
    const bool takes_open = is_ordered && known_.needs_locks() && silence() < kSilenceMax;
    const auto is_taken = [takes_due, takes_open](const KnownRows::Row& row) {
      if (row.state() == State::kOpen)
        return row.needs_lock() || (takes_open && !row.is_withdrawn());
      return row.state() == State::kDone || (takes_due && row.state() == State::kDue);
    };
    return RowSelection{Kind::kOnly, known_.FirstKeysIf(rows_wanted_, is_taken), rows_wanted_};
  }
  const bool wants_new_rows =
      has_room && !is_exhausted_ && now_ >= scan_at_ && known_.count(State::kHeld) < kHeldRowsMax;
  if (!wants_new_rows && !(has_due && is_ordered)) return std::nullopt;
  const auto is_skipped = [is_ordered](const KnownRows::Row& row) {
    return !is_ordered || row.state() != State::kDue;
  };
  // A standby tries only the oldest row, so that it takes no later one from the active run.
  return RowSelection{is_ordered ? Kind::kOldestBut : Kind::kAllBut, known_.KeysIf(is_skipped),
                      order_.is_blocked() ? 1 : rows_wanted_};
}

StatusOr<bool> OutboxRelay::BeginTransaction() {
  if (now_ < reader_->retry_at()) return false;
  SLUICE_RETURN_IF_ERROR(UpdateOrder());
  std::optional<RowSelection> selection = SelectRows();
  if (!selection) return false;
  SLUICE_ASSIGN_OR_RETURN(std::optional<OutboxBatch> batch, reader_->Lock(*selection));
  SLUICE_RETURN_IF_ERROR(AdoptTable());
  if (!batch) return true;
  began_ = steady_clock::now();
  has_relocked_ = false;
  next_row_ = 0;
  // The server renders every row that it locks, so with large rows it should not lock many more
  // than fit.
  if (batch->is_cut) {
    rows_wanted_ = std::max<std::int64_t>(1, std::ssize(batch->rows));
  } else if (std::ssize(batch->rows) == rows_wanted_) {
    rows_wanted_ = std::min(options_.postgres.batch_rows, 2 * rows_wanted_);
  }
  if (selection->kind == RowSelection::Kind::kOnly) {
    TakeKnownRows(*std::move(selection), *std::move(batch));
  } else {
    TakeFoundRows(*selection, *std::move(batch));
  }
  return true;
}

/// While a row was not locked, it may have been changed, deleted or replaced.
void OutboxRelay::TakeKnownRows(RowSelection selection, OutboxBatch batch) {
  for (OutboxRow& read : batch.rows) {
    if (!known_.contains(read.key)) continue;  // an equal key with another spelling
    KnownRows::Row& row = known_.at(read.key);
    const bool is_same =
        row.state() != State::kDue && (row.version == reader_->VersionOf(read) ||
                                       row.identity == absl::HashOf(reader_->IdentityOf(read)));
    if (row.state() == State::kOpen && !is_same) {
      // It does not count as locked, or the result of a create in flight would get it deleted.
      known_.Withdraw(row);
      continue;
    }
    known_.Lock(read.key);
    if (row.state() == State::kOpen) has_relocked_ = true;
    if (is_same) continue;
    if (row.state() == State::kDone) {
      known_.Set(row, State::kDue);
      ++stats_.records;
    }
    if (!order_.is_kept()) batch_.push_back(std::move(read));
  }
  // Two runs that work on the same rows would undo each other's progress if they forgot busy rows.
  absl::flat_hash_set<std::string_view> kept;
  for (const std::string& key : batch.busy) {
    if (!known_.contains(key)) continue;
    KnownRows::Row& row = known_.at(key);
    const bool is_kept = row.state() == State::kOpen ||
                         (row.state() == State::kDone && !is_ending_ && !is_exhausted_);
    if (!is_kept || known_.MarkBusy(row, *began_) >= kBusyTimeMax) continue;
    kept.insert(key);
    relock_at_ = *began_ + kRelockPause;
  }
  // The others are gone, or a search finds them later.
  std::erase_if(selection.keys, [&kept](std::string_view key) { return kept.contains(key); });
  if (!batch.is_cut) known_.ForgetUnlocked(selection.keys);
}

void OutboxRelay::TakeFoundRows(const RowSelection& selection, OutboxBatch batch) {
  const bool was_blocked = order_.is_blocked();
  order_.OnSearch(reader_->table(), batch, *began_);
  batch_ = std::move(batch.rows);
  is_exhausted_ = options_.stops_when_empty && batch_.empty() && batch.busy.empty();
  // Two searches at the same time can block each other, so the first such result is tried again.
  if (batch_.empty() && (batch.busy.empty() || was_blocked)) {
    scan_at_ = env::After(*began_, options_.postgres.poll_interval);
  }
  const bool has_seen_all = !batch.is_cut && std::ssize(batch_) < selection.count;
  if (!order_.is_kept() || !has_seen_all || known_.count(State::kDue) == 0) return;
  // The due rows that it has not found are gone, or a later search finds them.
  for (const OutboxRow& read : batch_) {
    if (known_.contains(read.key)) known_.Lock(read.key);
  }
  known_.ForgetUnlocked(
      known_.KeysIf([](const KnownRows::Row& row) { return row.state() == State::kDue; }));
}

bool OutboxRelay::awaits_results() const {
  if (known_.open_and_locked() == 0) return false;
  if (!has_relocked_) return true;
  // Rows that keep failing must not hold up new ones, so it waits only while a line is moving.
  return order_.is_kept() && now_ - std::max(*began_, last_result_) < kRelockPause;
}

StatusOr<bool> OutboxRelay::ContinueTransaction() {
  int started = 0;
  for (; has_locks_ && started < kRowsPerTurn && next_row_ < batch_.size() && room() > 0;
       ++started) {
    Start(batch_[next_row_++]);
  }
  if (started > 0) return true;  // the next turn sends their creates
  const bool has_unstarted = next_row_ < batch_.size() && !is_ending_;
  // Its own rows may wait for an earlier one that it has not locked.
  const bool is_in_the_way = order_.is_kept() && known_.needs_locks() && now_ >= relock_at_;
  const bool is_late = !has_locks_ || silence() >= kSilenceMax || is_in_the_way;
  if (!is_late && (has_unstarted || awaits_results())) return false;

  if (has_unstarted) rows_wanted_ = std::max<std::int64_t>(1, std::ssize(batch_) / 2);
  if (has_relocked_ && last_result_ < *began_) relock_at_ = now_ + kRelockPause;
  const std::vector<std::string_view> keys = known_.KeysIf(
      [](const KnownRows::Row& row) { return row.is_locked() && row.state() == State::kDone; });
  SLUICE_ASSIGN_OR_RETURN(const bool has_deleted, reader_->DeleteAndCommit(keys));
  known_.EndTransaction(has_deleted);
  began_.reset();
  has_locks_ = false;
  batch_.clear();
  return true;
}

StatusOr<bool> OutboxRelay::MaySend(const RecordId& id) {
  KnownRows::Row& row = known_.at(std::get<std::string>(id));
  if (row.is_withdrawn()) return Status(absl::StatusCode::kAborted, "the create was withdrawn");
  // The clock is read again, because the run may have been frozen since this turn began.
  if (!has_locks_ || !row.is_locked() || steady_clock::now() - *began_ >= kTransactionTimeMax) {
    known_.AskForLock(row);
    return false;
  }
  SLUICE_RETURN_IF_ERROR(order_.CheckMaySend(now_));
  return true;
}

bool OutboxRelay::TakeBackWithdrawn(const std::string& key, const sink::CreateOutcome& outcome) {
  KnownRows::Row& row = known_.at(key);
  // The creates that have waited behind a withdrawn one are reported directly after it.
  was_withdrawn_ = outcome && (row.is_withdrawn() ||
                               (was_withdrawn_ && outcome->code() == absl::StatusCode::kAborted));
  if (!was_withdrawn_) return false;
  known_.Set(row, State::kDue);
  if (order_.is_kept())
    batch_.resize(std::min(next_row_, batch_.size()));  // they would overtake it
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
  StatusOr<RecordTask> task = mapper_->Map(row.record, std::move(identity));
  if (!task.ok()) return OnFailed(read.key, nullptr, sink::Failure(task.status()));
  untyped_json_.Check(mapper_->records(), task->task);
  if (order_.is_kept()) row.order_key = sink::OrderKeyOf(task->task);
  writer_->Add(read.key, *std::move(task));
}

bool OutboxRelay::IsRefusal(const sink::Failure& failure) const {
  // A row that stays in the table is retried, so the later rows of its key must wait for it.
  return FateOf(Classify(failure, mapper_->records()), PolicyOf(options_), is_guarding_) !=
         Fate::kGivenBack;
}

void OutboxRelay::OnResult(const RecordId& id, const TaskTemplate::Task& task,
                           const sink::CreateOutcome& outcome) {
  const auto& key = std::get<std::string>(id);
  if (TakeBackWithdrawn(key, outcome)) return;
  last_result_ = now_;
  if (outcome) return OnFailed(key, &task, *outcome);
  KnownRows::Row& row = known_.at(key);
  known_.Set(row, State::kDone);
  has_task_ = true;
  if (row.definition == definitions_ && std::exchange(is_guarding_, false)) known_.ReleaseHeld();
}

void OutboxRelay::OnFailed(const std::string& key, const TaskTemplate::Task* task,
                           const sink::Failure& cause) {
  KnownRows::Row& row = known_.at(key);
  FailedRecord failed{.id = key,
                      .record = std::move(row.record),
                      .task = task != nullptr ? std::optional(*task) : std::nullopt,
                      .cause = cause};
  const Fault fault = task == nullptr ? Fault::kMisfit : Classify(cause, mapper_->records());
  const Fate fate = FateOf(fault, PolicyOf(options_), is_guarding_);
  if (fate == Fate::kDiscarding) return failed_rows_->Add(std::move(failed));
  if (fate == Fate::kGivenBack) {
    known_.Set(row, State::kDue);
    // The writer lets the later rows of a key proceed after an invalid task, but this one stays.
    if (fault == Fault::kRefused && order_.is_kept()) {
      known_.WithdrawIf(
          [&row](const KnownRows::Row& each) { return each.order_key == row.order_key; });
    }
    return Fail(failed.ToStatus());
  }
  Hold(row, fmt::format("{}. The startup guard holds the row until another one becomes a task; "
                        "with --{} false, it goes to on-failure",
                        Message(failed.ToStatus()),
                        sink::KeyOf(&sink::WriterOptions::Builder::set_startup_guard)));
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

}  // namespace sluice::sink_runner
