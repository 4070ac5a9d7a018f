// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/recovery.h"

#include "engine/recovery/repair.h"
#include "engine/space/compactor.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

/// The error of a start whose store has no room for the `replay_bytes` that it lacks of the log.
Status NoRoomForReplay(std::uint64_t replay_bytes, std::uint64_t reserve_bytes,
                       std::uint64_t free_bytes) {
  const auto mebibytes = [](std::uint64_t bytes) { return (bytes + (1u << 20) - 1) >> 20; };
  const std::uint64_t needed = replay_bytes + reserve_bytes;
  // A quota can refuse writes although the disk has space.
  const std::uint64_t missing = needed > free_bytes ? needed - free_bytes : needed;
  return ResourceExhausted(
      "the disk is full: only {} MiB are free, but the server needs {} MiB to store its latest "
      "changes, and {} MiB as its reserve. Add at least {} MiB of free space, and start the server "
      "again. No data is lost",
      free_bytes >> 20, mebibytes(replay_bytes), mebibytes(reserve_bytes), mebibytes(missing));
}

}  // namespace

StatusOr<Recovered> Recover(env::FileSystem& files, const std::string& log_dir,
                            const log::Options& options, store::Store& store,
                            std::uint64_t fresh_id_key) {
  Recovered recovered;
  Meta meta;
  std::string value;
  SLUICE_ASSIGN_OR_RETURN(const store::Lookup lookup,
                          store.Get(store::kMetaKey, store::ReadMode::kBlocking, &value));
  bool is_new = lookup == store::Lookup::kAbsent;
  if (!is_new) {
    SLUICE_ASSIGN_OR_RETURN(meta, DecodeMeta(value));
  }
  recovered.checkpoint = meta.checkpoint;
  std::uint64_t replay_bytes = 0;
  Status stored;
  const auto replay = [&](log::Position position, std::string_view payload) -> Status {
    replay_bytes += payload.size();
    if (!stored.ok()) return {};  // the disk is full, so the other frames are only counted
    SLUICE_ASSIGN_OR_RETURN(const DecodedFrame frame, DecodeFrame(payload));
    recovered.checkpoint = frame.checkpoint;
    is_new = false;
    stored = store.Apply(BatchForStore(frame, position));
    return absl::IsResourceExhausted(stored) ? Status() : stored;
  };
  log::Options log_options = options;
  SLUICE_ASSIGN_OR_RETURN(log_options.needed, ReadNeededSegments(store));
  SLUICE_ASSIGN_OR_RETURN(recovered.log, log::Log::Open(files, log_dir, log_options, meta.applied,
                                                        replay, &recovered.report));
  // If the store cannot write what it has replayed, the start fails now, instead of the running
  // server at its first flush.
  const std::uint64_t free = recovered.log->FreeBytes().value_or(options.free_bytes_min);
  if (stored.ok() && free < options.free_bytes_min) stored = store.Flush();
  if (absl::IsResourceExhausted(stored))
    return NoRoomForReplay(replay_bytes, options.free_bytes_min, free);
  SLUICE_RETURN_IF_ERROR(stored);
  if (!recovered.report.lost.empty()) {
    SLUICE_RETURN_IF_ERROR(
        RepairAfterLoss(store, recovered.report.lost, &recovered.report.warnings));
  }
  if (is_new) recovered.checkpoint.generated_id_key = fresh_id_key;
  ++recovered.checkpoint.epoch;
  return recovered;
}

}  // namespace sluice::engine
