// SPDX-License-Identifier: Apache-2.0
#include "engine/cluster/standby.h"

#include <utility>

#include "engine/cluster/replication.h"
#include "engine/threads/end_process.h"

namespace sluice::engine {

constexpr Duration kEraserStepInterval = absl::Seconds(1);
constexpr Duration kFlushIntervalOnFullDisk = absl::Seconds(1);

Standby::Standby(const Options& options, EraserOptions eraser, Recovered recovered,
                 store::Store& store, Duration now)
    : flush_log_bytes_(options.flush_log_bytes),
      flush_interval_(options.flush_interval),
      replica_(std::move(recovered), store, options.free_bytes_reserve),
      compactor_(CompactorOptionsOf(options), store, *replica_.recovered().log),
      eraser_(std::move(eraser), store, *replica_.recovered().log, compactor_),
      eraser_stepped_at_(now),
      synced_at_(now),
      flushed_at_(now) {}

Status Standby::AppendFrame(const journal::Position& position, std::string_view frame) {
  bytes_since_flush_ += frame.size();
  return replica_.AppendFrame(position, frame);
}

Status Standby::Tick(const env::Clock& clock) {
  if (clock.Read().passed < synced_at_ + kReplicaSyncInterval) return absl::OkStatus();
  SLUICE_RETURN_IF_ERROR(replica_.Sync());
  synced_at_ = clock.Read().passed;  // afterwards, so that a slow disk leaves time to read
  // A flush frees the segments of the log, which may be all the space that a waiting frame needs.
  const Duration interval = replica_.waits_for_space() ? kFlushIntervalOnFullDisk : flush_interval_;
  const bool is_due =
      bytes_since_flush_ >= flush_log_bytes_ || synced_at_ >= flushed_at_ + interval;
  if (is_flushing_) return absl::OkStatus();
  const Work work{.steps_eraser = synced_at_ >= eraser_stepped_at_ + kEraserStepInterval,
                  .compacts = is_due || compactor_.has_work(),
                  .must_flush = is_due && (std::exchange(bytes_since_flush_, 0) > 0 ||
                                           replica_.waits_for_space())};
  if (!work.steps_eraser && !work.compacts) return absl::OkStatus();
  if (work.steps_eraser) eraser_stepped_at_ = synced_at_;
  if (is_due) flushed_at_ = synced_at_;
  is_flushing_ = true;
  flusher_.Post([this, work] {
    const Status status = Run(work);
    if (!status.ok()) EndProcess("flushing the data of a standby", status);
    is_flushing_ = false;
  });
  return absl::OkStatus();
}

// A standby cannot ask for the frame that ends a segment, but even an idle owner writes one every
// few seconds (member_thread.cc).
Status Standby::Run(const Work& work) {
  if (work.steps_eraser) SLUICE_RETURN_IF_ERROR(eraser_.Step());
  return work.compacts || eraser_.needs_compaction() ? compactor_.Run(work.must_flush) : Status();
}

StatusOr<Recovered> Standby::Finish() {
  SLUICE_RETURN_IF_ERROR(replica_.SyncAll());
  return replica_.recovered();
}

}  // namespace sluice::engine
