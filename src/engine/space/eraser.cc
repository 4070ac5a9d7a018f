// SPDX-License-Identifier: Apache-2.0
#include "engine/space/eraser.h"

#include <algorithm>
#include <utility>

#include "engine/ledger/scan_family.h"
#include "log/format.h"

namespace sluice::engine {
namespace {

/// The store rewrites about this much at most before it deletes the tables that it has replaced.
constexpr std::uint64_t kRewriteStepBytesMax = std::uint64_t{2} << 30;
constexpr Duration kRewriteRetryAfter = absl::Minutes(10);

}  // namespace

EraserOptions EraserOptionsOf(const Options& options, const Engine::Dependencies& dependencies) {
  // Below twice the reserve, the server begins to remove history. A sweep must stay clear of that.
  EraserOptions eraser{.clock = dependencies.clock,
                       .timing = {.delay = options.sweep_delay},
                       .free_bytes_min = 4 * options.free_bytes_reserve};
  if (EngineListener* const listener = dependencies.listener)
    eraser.report = [listener](const Status& status) { listener->OnErasureSweep(status); };
  return eraser;
}

Status Eraser::Step() {
  const Time now = options_.clock->Now();
  if (!sweep_) SLUICE_RETURN_IF_ERROR(BeginIfDue(now));
  if (!sweep_) return {};
  SLUICE_ASSIGN_OR_RETURN(const std::uint32_t applied_segment, LastAppliedSegment());
  sweep_->needs_frame = applied_segment <= sweep_->last_segment;
  // An erased message may share a record of the store with live ones, which a rewrite would keep.
  if (compactor_.is_cleaning_store()) SLUICE_RETURN_IF_ERROR(compactor_.CountLiveBytes().status());
  if (compactor_.is_cleaning_store()) return {};
  // The store comes first, so that its rewrite does not copy the moved messages a second time.
  if (!sweep_->is_store_clean) CleanStore(now);
  return sweep_->is_store_clean && !sweep_->needs_frame ? CleanLog() : Status();
}

void Eraser::Abandon() {
  if (sweep_ && sweep_->rewrite) sweep_->rewrite->is_cancelled = true;
  SetSweep(std::nullopt);
}

ErasureProgress Eraser::running_sweep() const {
  const env::MutexLock lock(mutex_);
  return running_sweep_;
}

void Eraser::SetSweep(std::optional<Sweep> sweep) {
  sweep_ = std::move(sweep);
  const env::MutexLock lock(mutex_);
  running_sweep_ = sweep_ ? ErasureProgress{sweep_->count, sweep_->began} : ErasureProgress();
}

Status Eraser::BeginIfDue(Time now) {
  SLUICE_ASSIGN_OR_RETURN(const Erasures erasures, ReadErasures(store_));
  SLUICE_ASSIGN_OR_RETURN(ErasureProgress progress, ReadErasureProgress(store_));
  if (progress.swept_count >= erasures.count) return {};
  if (!progress.pending_since) {
    progress.pending_since = erasures.last_time;
    SLUICE_RETURN_IF_ERROR(Save(progress));
  }
  if (now < SweepDueTime(erasures, progress, options_.timing, now)) return {};
  if (!CheckRoom(RewriteBytes())) return {};
  // This is read after the erasures, so none of their frames is in a later segment.
  SLUICE_ASSIGN_OR_RETURN(const std::uint32_t segment, LastAppliedSegment());
  log_.EndSegment(segment);
  compactor_.CleanStore();
  SetSweep(Sweep{.count = erasures.count, .began = now, .last_segment = segment});
  return {};
}

void Eraser::CleanStore(Time now) {
  std::shared_ptr<store::Rewrite>& rewrite = sweep_->rewrite;
  if (!rewrite) {
    const bool is_too_early =
        now < sweep_->retry_at && sweep_->retry_at <= now + kRewriteRetryAfter;
    if (is_too_early || !CheckRoom(RewriteBytes())) return;
    rewrite = std::make_shared<store::Rewrite>();
    store_.StartRewrite(rewrite);
  }
  if (!rewrite->has_ended) {
    // Backups can keep the replaced tables on the disk, so the check at the start is not enough.
    if (!CheckRoom(0)) rewrite->is_cancelled = true;
    return;
  }
  sweep_->is_store_clean = rewrite->status.ok();
  sweep_->retry_at = now + kRewriteRetryAfter;
  if (!sweep_->is_store_clean && !rewrite->is_cancelled) ReportObstacle(rewrite->status);
  rewrite.reset();
}

Status Eraser::CleanLog() {
  if (log_.SegmentSizes().begin()->first > sweep_->last_segment) return Finish();
  SLUICE_ASSIGN_OR_RETURN(const bool is_counted, compactor_.CountLiveBytes());
  if (!is_counted) return {};
  std::optional<std::uint32_t> damaged;
  for (const auto& [segment, live_bytes] : compactor_.live().by_segment) {
    if (segment > sweep_->last_segment) break;
    if (!compactor_.is_unreadable(segment))
      return CheckRoom(live_bytes) ? compactor_.Evacuate({segment}) : Status();
    damaged = segment;
  }
  if (damaged) {
    ReportObstacle(DataLoss("the log segment {} has damaged messages that are still needed",
                            log::SegmentFileName(*damaged)));
  }
  return {};
}

Status Eraser::Finish() {
  SLUICE_ASSIGN_OR_RETURN(const Erasures erasures, ReadErasures(store_));
  ErasureProgress progress{.swept_count = sweep_->count, .last_sweep_began = sweep_->began};
  if (erasures.count > sweep_->count) progress.pending_since = sweep_->began;
  SLUICE_RETURN_IF_ERROR(Save(progress));
  // An idle server would not flush the record, and would repeat the sweep after a crash.
  SLUICE_RETURN_IF_ERROR(store_.Flush());
  SetSweep(std::nullopt);
  reported_ = absl::StatusCode::kOk;
  options_.report({});
  return {};
}

Status Eraser::Save(const ErasureProgress& progress) {
  store::Batch batch;
  batch.Put(store::kErasureProgressKey, EncodeErasureProgress(progress));
  return store_.Apply(batch);
}

StatusOr<std::uint32_t> Eraser::LastAppliedSegment() const {
  SLUICE_ASSIGN_OR_RETURN(const Meta meta, ReadOrDefault(store_, store::kMetaKey, DecodeMeta));
  return log::SegmentOf(meta.applied);
}

std::uint64_t Eraser::RewriteBytes() const {
  return std::min(store_.Stats().disk_bytes, kRewriteStepBytesMax);
}

bool Eraser::CheckRoom(std::uint64_t bytes) {
  const std::uint64_t needed = options_.free_bytes_min + bytes;
  const std::uint64_t free = log_.FreeBytes().value_or(0);
  if (free >= needed) return true;
  ReportObstacle(ResourceExhausted(
      "removing erased data needs {} free bytes on the disk, but only {} are free", needed, free));
  return false;
}

void Eraser::ReportObstacle(const Status& obstacle) {
  if (std::exchange(reported_, obstacle.code()) != obstacle.code()) options_.report(obstacle);
}

}  // namespace sluice::engine
