// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/run_loop.h"

#include <absl/cleanup/cleanup.h>

namespace sluice::sink_runner {
namespace {

// How long to wait for input or for a result before checking the clock and the other one.
constexpr Duration kTick = absl::Milliseconds(10);
// How long a record that blocks later ones waits for its checkpoint while other records arrive.
constexpr std::chrono::milliseconds kBlockingInterval(100);
// The most records between two such checks. Their tasks are sent together.
constexpr std::uint64_t kRecordsPerPoll = 64;
// A batch is closed early when it reaches this fraction (1/N) of its limits.
constexpr std::int64_t kFirstBatchDivisor = 16;
constexpr std::int64_t kBatchDivisor = 2;

}  // namespace

RunLoop::RunLoop(RunParts parts) : parts_(std::move(parts)), state_(*parts_.state) {
  SLUICE_CHECK(parts_.source != nullptr && parts_.now != nullptr,
               "a loop needs a source and a clock");
}

RunLoop::~RunLoop() {
  if (commit_.valid()) commit_.wait();
}

template <typename Condition>
void RunLoop::PollUntil(const Condition& is_met) {
  for (Poll(); !is_met(); Poll()) parts_.sink->WaitUntil(env::After(parts_.now(), kTick));
}

Status RunLoop::Run() {
  if (const Status failure = RunToEnd(); !failure.ok()) {
    state_.End(Ending::kFailedRun, failure);
    PollUntil([this] { return state_.busy() == 0; });  // for the last dead letters
    SaveFinishedCommit();
  }
  ReportUnfinishedPipe();
  ReportUnfinishedFiles();
  // A restored batch is never `committing_`: an earlier run may have created some of its tasks.
  if (committing_ && parts_.sink->has_refused_batch()) return WithdrawRefusedBatch(state_.error());
  return state_.error();
}

void RunLoop::ReportUnfinishedPipe() {
  const bool has_failed = !state_.error().ok();
  if (parts_.source->return_cost() != ReturnCost::kRecord || (has_failed && stats_.records == 0))
    return;
  std::optional<std::string> place = state_.first_given_back();
  if (!place && !stats_.has_reached_end) place = parts_.source->FirstUnread();
  const bool has_checkpoints = parts_.checkpoints != nullptr;
  if (!place && !(has_failed && has_checkpoints)) return;
  stats_.has_abandoned_records = true;
  parts_.warn(has_checkpoints ? "the input is not finished; send it again from its beginning, and "
                                "the sink continues at its checkpoint"
                              : fmt::format("the records from {} on may have no task; send them "
                                            "again, because a pipe does not keep them",
                                            *place));
}

void RunLoop::ReportUnfinishedFiles() {
  if (!state_.has_tasks_to_repeat() || (stats_.has_reached_end && state_.error().ok())) return;
  const std::optional<std::string> first = state_.first_given_back();
  // A record whose create has failed in another way may have a task, whose response was lost.
  const bool has_one_gap = state_.given_back() == 1 && state_.bad_records() == 1;
  const std::string done = first && !has_one_gap ? "before " + *first : "up to " + last_place_;
  std::string rest;
  if (first) {
    rest = has_one_gap ? fmt::format(", but keep {}, which has none", *first)
                       : fmt::format(
                             ". Some of the records from there up to {} may have tasks too, "
                             "but keep them all",
                             last_place_);
  }
  parts_.warn(fmt::format(
      "a new run would create tasks again, even with --checkpoint-dir. To avoid that, remove the "
      "records {} from the input{}",
      done, rest));
}

/// None of its tasks exists. If it stayed in the checkpoint, a run with corrected options would
/// send the same bytes again.
Status RunLoop::WithdrawRefusedBatch(const Status& refusal) {
  const Status saved = SaveWithoutBatch(position_before_commit_);
  return WithMessage(
      refusal, fmt::format("{}; no task was created, {}", Message(refusal),
                           saved.ok() ? std::string("and the next run reads the same records again")
                                      : fmt::format("but the batch stays in the checkpoint: {}",
                                                    Message(saved))));
}

/// If the running commit has succeeded, saves a checkpoint without its batch. A much later start
/// would otherwise create the tasks again, because the queue no longer keeps their names.
void RunLoop::SaveFinishedCommit() {
  if (commit_.valid()) {
    if (!commit_.get().ok()) return;
    committing_.reset();
  }
  if (!has_uncommitted_batch_ || committing_) return;
  IgnoreError(SaveWithoutBatch(*saved_position_), "the run has ended with an error already");
}

Status RunLoop::RunToEnd() {
  interval_began_ = parts_.now();
  state_.set_return_cost(parts_.source->return_cost());
  SLUICE_RETURN_IF_ERROR(Restore());
  SLUICE_RETURN_IF_ERROR(ReadAll());
  return state_.phase() == Phase::kAbandoning ? state_.error() : Finish();
}

Status RunLoop::Finish() {
  parts_.source->Stop();
  SLUICE_RETURN_IF_ERROR(Checkpoint());
  while (commit_.valid()) SLUICE_RETURN_IF_ERROR(FinishCommit());
  Status closed = parts_.source->Close();
  // The position includes the messages that Close could not settle.
  if (has_uncommitted_batch_ || (saved_position_ && saved_position_ != parts_.source->position())) {
    SLUICE_RETURN_IF_ERROR(SaveWithoutBatch(parts_.source->position()));
  }
  if (parts_.checkpoints != nullptr) closed.Update(parts_.checkpoints->RemoveLeftovers());
  closed.Update(parts_.sink->Close());
  return closed;
}

Status RunLoop::Restore() {
  if (parts_.checkpoints == nullptr) return {};
  SLUICE_ASSIGN_OR_RETURN(const std::optional<struct Checkpoint> latest,
                          parts_.checkpoints->Latest());
  if (!latest) return {};
  next_id_ = latest->id + 1;
  if (latest->is_unused()) return {};
  SLUICE_RETURN_IF_ERROR(CheckJob(*latest, parts_.job));
  if (!latest->state.empty()) {
    SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<Batch> batch, parts_.sink->Decode(latest->state));
    SLUICE_RETURN_IF_ERROR(parts_.sink->Commit(*batch));
    ++stats_.commits;
    state_.EndGuard();
    // The rest of the run may fail, and a much later start must not create these tasks again.
    SLUICE_RETURN_IF_ERROR(SaveWithoutBatch(latest->source));
  }
  saved_position_ = latest->source;
  return parts_.source->Seek(latest->source);
}

Status RunLoop::ReadAll() {
  using enum RecordSource::Outcome;
  const auto reads = [this] { return state_.phase() <= Phase::kDraining; };
  const auto has_room = [this] { return state_.has_room() && !parts_.sink->has_full_line(); };
  for (Poll(); reads(); Review()) {
    if (!has_room()) {
      PollUntil([&] { return has_room() || !reads(); });
      continue;
    }
    // While the sink has tasks to send, the run does not wait for input.
    const bool is_hurried = parts_.sink->has_unsent();
    const RecordSource::Outcome outcome = ReadOne(is_hurried ? absl::ZeroDuration() : kTick);
    if (outcome == kEnd) break;
    if (outcome == kNotYet || stats_.records % kRecordsPerPoll == 0) Poll();
    if (outcome == kNotYet && parts_.sink->has_unsent())
      parts_.sink->WaitUntil(env::After(parts_.now(), kTick));
    if (!reads()) continue;
    SLUICE_RETURN_IF_ERROR(outcome == kRecord && parts_.source->is_rationed()
                               ? Ration()
                               : MaybeCheckpoint(outcome == kNotYet && !is_hurried));
  }
  return {};
}

RecordSource::Outcome RunLoop::ReadOne(Duration timeout) {
  using enum RecordSource::Outcome;
  RecordSource& source = *parts_.source;
  Record record;
  const StatusOr<RecordSource::Outcome> outcome = source.Next(timeout, &record);
  stats_.blank_lines.store(source.blank_lines(), std::memory_order_relaxed);
  const RecordSource::InputBytes bytes = source.input_bytes();
  stats_.total_bytes.store(bytes.total, std::memory_order_relaxed);
  stats_.resumed_bytes.store(bytes.resumed, std::memory_order_relaxed);
  stats_.read_bytes.store(bytes.read, std::memory_order_relaxed);
  stats_.tombstones.store(source.tombstones(), std::memory_order_relaxed);
  stats_.duplicates.store(source.duplicates(), std::memory_order_relaxed);
  state_.set_return_cost(source.return_cost());
  if (!outcome.ok()) {
    // A source that returned no records leaves no checkpoint: it may have been the wrong one.
    state_.End(stats_.records > 0 ? Ending::kFailedSource : Ending::kFailedRun, outcome.status());
  } else if (*outcome == kEnd) {
    stats_.has_reached_end = !has_drained_;
    state_.End(Ending::kEndOfInput);
  } else if (*outcome == kRecord) {
    stats_.records.fetch_add(1, std::memory_order_relaxed);
    last_place_ = record.place;
    const std::uint64_t number = state_.Open(record);
    parts_.sink->Write(number, std::move(record));
  }
  return outcome.value_or(kEnd);
}

void RunLoop::Poll() {
  parts_.sink->Poll();
  if (parts_.on_poll) parts_.on_poll();
  Review();
}

void RunLoop::Review() {
  if (is_stopping_.load(std::memory_order_relaxed)) state_.End(Ending::kStop);
  stats_.bad_records.store(state_.bad_records(), std::memory_order_relaxed);
  for (const SourcePosition& begin : state_.TakeGivenBack()) parts_.source->Return(begin);
  if (state_.phase() == Phase::kDraining && !std::exchange(has_drained_, true)) {
    stats_.was_input_waiting = parts_.source->Drain();
    if (parts_.source->return_cost() == ReturnCost::kRecord) {
      parts_.warn(
          "stopping after the input that is on its way; a second signal would not finish it");
    } else if (!state_.error().ok()) {
      parts_.warn(
          fmt::format("{}; finishing the other messages before exiting", Message(state_.error())));
    }
  }
  if (state_.held() > 0 && !std::exchange(has_reported_held_, true)) {
    parts_.warn(fmt::format("holding failed records until a task is created: {}",
                            Message(state_.first_held())));
  }
}

Status RunLoop::Ration() {
  SLUICE_RETURN_IF_ERROR(Checkpoint());
  while (commit_.valid()) SLUICE_RETURN_IF_ERROR(FinishCommit());
  if (state_.has_task()) {
    parts_.source->EndRationing();
  } else if (state_.phase() == Phase::kReading) {
    parts_.source->RequestAnother();
  }
  return {};
}

Status RunLoop::MaybeCheckpoint(bool is_idle) {
  SLUICE_RETURN_IF_ERROR(PollCommit());
  const BatchFill fill = parts_.sink->fill();
  const bool has_batches = fill.tasks_max > 0;
  if (written_) {
    if (!fill.is_full()) return {};
    ++stats_.waits_for_commit;
    return Checkpoint();  // waits for the commit before it
  }
  const bool is_large =
      has_batches && fill.reaches_one_in(is_first_batch_ ? kFirstBatchDivisor : kBatchDivisor);
  // During a commit the batch grows until it is large.
  if (commit_.valid() && !is_large) return {};
  const RecordSource::Unsettled unsettled = parts_.source->unsettled();
  const bool is_awaited = unsettled == RecordSource::Unsettled::kBlocking &&
                          (is_idle || parts_.now() - interval_began_ >= kBlockingInterval);
  if (is_large || is_awaited || unsettled == RecordSource::Unsettled::kMany) {
    ++stats_.early_checkpoints;
    return Checkpoint();
  }
  if (parts_.checkpoints == nullptr && unsettled == RecordSource::Unsettled::kNone) return {};
  const bool is_free = parts_.checkpoints == nullptr && is_idle;  // no checkpoint to write
  if (!is_free && parts_.now() - interval_began_ < parts_.interval) return {};
  return Checkpoint();
}

Status RunLoop::Checkpoint() {
  if (written_) SLUICE_RETURN_IF_ERROR(FinishCommit());
  PollUntil([this] { return state_.busy() == 0; });
  if (parts_.source->is_full()) state_.OnSourceFull();
  if (state_.phase() == Phase::kAbandoning) return state_.error();
  if (state_.held() > 0) {
    interval_began_ = parts_.now();
    return {};
  }
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<Batch> batch, parts_.sink->TakeBatch());
  // The interval begins after the save, or a slow disk would leave no time to read records.
  const absl::Cleanup begin_interval = [this] { interval_began_ = parts_.now(); };
  SourcePosition position = parts_.source->position();
  if (parts_.checkpoints == nullptr) {
    SLUICE_CHECK(batch == nullptr, "batches need a checkpoint directory");
    parts_.source->Settle(position);
    return {};
  }
  if (batch != nullptr) {
    SLUICE_RETURN_IF_ERROR(Write(std::move(batch), std::move(position)));
    return commit_.valid() ? Status() : CommitWritten();
  }
  while (commit_.valid()) SLUICE_RETURN_IF_ERROR(FinishCommit());
  if (!has_uncommitted_batch_ && saved_position_ == position) return {};
  SLUICE_RETURN_IF_ERROR(SaveWithoutBatch(position));
  parts_.source->Settle(position);
  return {};
}

Status RunLoop::SaveWithoutBatch(SourcePosition position) {
  SLUICE_RETURN_IF_ERROR(parts_.checkpoints->Save(
      {.id = next_id_, .job = parts_.job, .source = position, .state = {}}));
  OnPublished();
  has_uncommitted_batch_ = false;
  saved_position_ = std::move(position);
  return {};
}

void RunLoop::OnPublished() {
  ++next_id_;
  ++stats_.checkpoints;
  stats_.last_checkpoint = parts_.now();
}

Status RunLoop::Write(std::unique_ptr<Batch> batch, SourcePosition position) {
  struct Checkpoint checkpoint{
      .id = next_id_, .job = parts_.job, .source = position, .state = std::move(state_memory_)};
  SLUICE_RETURN_IF_ERROR(batch->Encode(&checkpoint.state));
  SLUICE_RETURN_IF_ERROR(parts_.checkpoints->Write(checkpoint));
  state_memory_ = std::move(checkpoint.state);
  written_ = Part{std::move(batch), std::move(position)};
  is_first_batch_ = false;
  return {};
}

Status RunLoop::CommitWritten() {
  SLUICE_RETURN_IF_ERROR(parts_.checkpoints->Publish());
  OnPublished();
  has_uncommitted_batch_ = true;
  position_before_commit_ = saved_position_.value_or(SourcePosition());
  saved_position_ = written_->position;
  committing_ = std::exchange(written_, std::nullopt);
  commit_ =
      std::async(parts_.commit_launch, [this] { return parts_.sink->Commit(*committing_->batch); });
  return {};
}

Status RunLoop::PollCommit() {
  if (!commit_.valid()) return {};
  if (commit_.wait_for(std::chrono::seconds(0)) == std::future_status::timeout) return {};
  return FinishCommit();
}

Status RunLoop::FinishCommit() {
  if (!commit_.valid()) return {};
  SLUICE_RETURN_IF_ERROR(commit_.get());
  ++stats_.commits;
  state_.EndGuard();
  const std::optional<Part> committed = std::exchange(committing_, std::nullopt);
  if (written_) SLUICE_RETURN_IF_ERROR(CommitWritten());
  parts_.source->Settle(committed->position);
  return {};
}

}  // namespace sluice::sink_runner
