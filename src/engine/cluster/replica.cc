// SPDX-License-Identifier: Apache-2.0
#include "engine/cluster/replica.h"

#include <algorithm>
#include <optional>
#include <string>

namespace sluice::engine {

Status Replica::AppendFrame(const journal::Position& position, std::string_view frame) {
  const std::string payload = WithJournalPosition(journal::EncodePosition(position), frame);
  // Decoded first: a frame that this build cannot read must not get into the log.
  SLUICE_ASSIGN_OR_RETURN(const DecodedFrame decoded, DecodeFrame(payload));
  SLUICE_ASSIGN_OR_RETURN(const log::Position logged, recovered_.log->Append(payload));
  unapplied_.push_back(BatchForStore(decoded, logged));
  recovered_.checkpoint = decoded.checkpoint;
  ++recovered_.checkpoint.epoch;
  return absl::OkStatus();
}

Status Replica::Sync() {
  SLUICE_RETURN_IF_ERROR(recovered_.log->Seal());
  for (const store::Batch& batch : std::exchange(unapplied_, {})) {
    SLUICE_RETURN_IF_ERROR(store_.Apply(batch));
  }
  return absl::OkStatus();
}

}  // namespace sluice::engine
