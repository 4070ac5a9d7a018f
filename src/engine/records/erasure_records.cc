// SPDX-License-Identifier: Apache-2.0
#include "engine/records/erasure_records.h"

#include <algorithm>

#include "engine/ledger/scan_family.h"
#include "engine/records/record_codec.h"
#include "store/keys.h"

namespace sluice::engine {

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, Erasures> erasures) {
  c.Varint(erasures.count);
  c.Time(erasures.last_time);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, ErasureProgress> progress) {
  c.Varint(progress.swept_count);
  c.Optional(progress.last_sweep_began);
  c.Optional(progress.pending_since);
}

Time SweepDueTime(const Erasures& erasures, const ErasureProgress& progress,
                  const SweepTiming& timing, Time now) {
  if (progress.swept_count >= erasures.count) return progress.last_sweep_began.value_or(now);
  Time due = std::min(erasures.last_time + timing.delay,
                      progress.pending_since.value_or(erasures.last_time) + kSweepDelayMax);
  // The owner of a cluster has given the erasure its time, and its clock may be a little ahead.
  if (erasures.last_time > now + timing.delay) due = now;
  if (progress.last_sweep_began && *progress.last_sweep_began <= now)
    due = std::max(due, *progress.last_sweep_began + timing.interval);
  return due;
}

std::string EncodeErasures(const Erasures& erasures) { return EncodeRecord(erasures); }
std::string EncodeErasureProgress(const ErasureProgress& progress) {
  return EncodeRecord(progress);
}

StatusOr<Erasures> ReadErasures(const store::Store& store) {
  return ReadOrDefault<Erasures>(store, store::kErasuresKey, [](std::string_view value) {
    return DecodeRecord<Erasures>("erasures", value);
  });
}

StatusOr<ErasureProgress> ReadErasureProgress(const store::Store& store) {
  return ReadOrDefault<ErasureProgress>(
      store, store::kErasureProgressKey, [](std::string_view value) {
        return DecodeRecord<ErasureProgress>("erasure progress", value);
      });
}

StatusOr<std::optional<Time>> ReadPendingErasure(const store::Store& store,
                                                 const Erasures& latest) {
  SLUICE_ASSIGN_OR_RETURN(const Erasures stored, ReadErasures(store));
  const Erasures& erasures = latest.count > stored.count ? latest : stored;
  SLUICE_ASSIGN_OR_RETURN(const ErasureProgress progress, ReadErasureProgress(store));
  if (progress.swept_count >= erasures.count) return std::optional<Time>();
  return std::optional(progress.pending_since.value_or(erasures.last_time));
}

}  // namespace sluice::engine
