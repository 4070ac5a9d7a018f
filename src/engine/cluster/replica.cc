// SPDX-License-Identifier: Apache-2.0
#include "engine/cluster/replica.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "base/disk_reserve.h"

namespace sluice::engine {

Replica::Replica(Recovered recovered, store::Store& store, std::uint64_t reserve_bytes)
    : recovered_(std::move(recovered)), store_(store), reserve_bytes_(reserve_bytes) {
  MeasureRoom();
}

void Replica::MeasureRoom() {
  const DiskSpace space = MeasureDiskSpace(reserve_bytes_, *recovered_.log, store_);
  disk_level_ = space.level;
  // Before the next measurement, the log may prepare a whole segment from what is above the
  // reserve.
  const std::uint64_t free = recovered_.log->FreeBytes().value_or(0);
  const std::uint64_t for_segment = std::min(free - std::min(free, reserve_bytes_), reserve_bytes_);
  room_bytes_ = space.usable_bytes -
                std::min(space.usable_bytes, FreeBytesLeftByMoves(reserve_bytes_) + for_segment);
}

Status Replica::AppendFrame(const journal::Position& position, std::string_view frame) {
  const bool is_behind_others = waits_for_space();
  waiting_.push_back(WithJournalPosition(journal::EncodePosition(position), frame));
  return is_behind_others ? Status() : AppendWaiting();
}

Status Replica::AppendWaiting() {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const std::string& payload = waiting_.front();
    // In the store, and in the log, where a frame that does not fit leaves the rest of a segment.
    const std::uint64_t bytes = 3 * payload.size();
    if (bytes > room_bytes_) break;
    // Decoded first: a frame that this build cannot read must not get into the log.
    SLUICE_ASSIGN_OR_RETURN(const DecodedFrame decoded, DecodeFrame(payload));
    const StatusOr<log::Position> logged = recovered_.log->Append(payload);
    if (absl::IsResourceExhausted(logged.status())) break;
    SLUICE_RETURN_IF_ERROR(logged.status());
    room_bytes_ -= bytes;
    unapplied_.push_back(BatchForStore(decoded, *logged));
    recovered_.checkpoint = decoded.checkpoint;
    ++recovered_.checkpoint.epoch;
  }
  return absl::OkStatus();
}

Status Replica::Sync() {
  SLUICE_RETURN_IF_ERROR(AppendWaiting());
  SLUICE_RETURN_IF_ERROR(recovered_.log->Seal());
  for (const store::Batch& batch : std::exchange(unapplied_, {})) {
    SLUICE_RETURN_IF_ERROR(store_.Apply(batch));
  }
  MeasureRoom();
  return absl::OkStatus();
}

Status Replica::SyncAll() {
  room_bytes_ = std::numeric_limits<std::uint64_t>::max();
  SLUICE_RETURN_IF_ERROR(Sync());
  return waits_for_space()
             ? ResourceExhausted("the disk has no space for the last frames of the journal")
             : Status();
}

}  // namespace sluice::engine
