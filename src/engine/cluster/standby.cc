// SPDX-License-Identifier: Apache-2.0
#include "engine/cluster/standby.h"

#include <utility>

#include "engine/cluster/replication.h"
#include "engine/threads/committer.h"

namespace sluice::engine {

Standby::Standby(const Options& options, Recovered recovered, store::Store& store, Duration now)
    : flush_log_bytes_(options.flush_log_bytes),
      flush_interval_(options.flush_interval),
      replica_(std::move(recovered), store),
      compactor_(CompactorOptionsOf(options), store, *replica_.recovered().log),
      synced_at_(now),
      flushed_at_(now) {}

Status Standby::Keep(const journal::Position& position, std::string_view frame) {
  bytes_since_flush_ += frame.size();
  return replica_.Keep(position, frame);
}

Status Standby::Tick(const env::Clock& clock) {
  if (clock.Read().passed < synced_at_ + kReplicaSyncInterval) return absl::OkStatus();
  SLUICE_RETURN_IF_ERROR(replica_.Sync());
  synced_at_ = clock.Read().passed;  // afterwards, so that a slow disk leaves time to read
  const bool is_due =
      bytes_since_flush_ >= flush_log_bytes_ || synced_at_ >= flushed_at_ + flush_interval_;
  if (is_flushing_ || (!is_due && !compactor_.has_work())) return absl::OkStatus();
  if (is_due) flushed_at_ = synced_at_;
  const bool must_flush = is_due && std::exchange(bytes_since_flush_, 0) > 0;
  is_flushing_ = true;
  flusher_.Post([this, must_flush] {
    const Status status = compactor_.Run(must_flush);
    if (!status.ok()) EndProcess("flushing the data of a standby", status);
    is_flushing_ = false;
  });
  return absl::OkStatus();
}

StatusOr<Recovered> Standby::Finish() {
  SLUICE_RETURN_IF_ERROR(replica_.Sync());
  return replica_.recovered();
}

}  // namespace sluice::engine
