// SPDX-License-Identifier: Apache-2.0
#include "engine/standby.h"

#include <utility>

#include "engine/committer.h"
#include "engine/replication.h"

namespace sluice::engine {

Standby::Standby(const Options& options, Recovered recovered, store::Store& store, Duration now)
    : flush_log_bytes_(options.flush_log_bytes),
      flush_interval_(options.flush_interval),
      store_(store),
      replica_(std::move(recovered), store),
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
  const bool is_due = bytes_since_flush_ >= flush_log_bytes_ ||
                      (bytes_since_flush_ > 0 && synced_at_ >= flushed_at_ + flush_interval_);
  return is_due && !is_flushing_ ? BeginFlush(synced_at_) : absl::OkStatus();
}

Status Standby::BeginFlush(Duration now) {
  SLUICE_ASSIGN_OR_RETURN(const log::Position unneeded, replica_.UnneededThrough());
  flushed_at_ = now;
  bytes_since_flush_ = 0;
  is_flushing_ = true;
  flusher_.Post([this, unneeded, log = replica_.recovered().log] {
    Status status = store_.Flush();
    if (status.ok()) status = log->DropBefore(unneeded);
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
