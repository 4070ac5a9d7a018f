// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/recovery.h"

#include "engine/recovery/repair.h"
#include "engine/space/compactor.h"
#include "store/keys.h"

namespace sluice::engine {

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
  const auto replay = [&](log::Position position, std::string_view payload) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const DecodedFrame frame, DecodeFrame(payload));
    recovered.checkpoint = frame.checkpoint;
    is_new = false;
    return store.Apply(BatchForStore(frame, position));
  };
  log::Options log_options = options;
  SLUICE_ASSIGN_OR_RETURN(log_options.needed, ReadNeededSegments(store));
  SLUICE_ASSIGN_OR_RETURN(recovered.log, log::Log::Open(files, log_dir, log_options, meta.applied,
                                                        replay, &recovered.report));
  if (!recovered.report.lost.empty()) {
    SLUICE_RETURN_IF_ERROR(
        RepairAfterLoss(store, recovered.report.lost, &recovered.report.warnings));
  }
  if (is_new) recovered.checkpoint.generated_id_key = fresh_id_key;
  ++recovered.checkpoint.epoch;
  return recovered;
}

}  // namespace sluice::engine
