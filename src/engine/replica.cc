// SPDX-License-Identifier: Apache-2.0
#include "engine/replica.h"

#include <algorithm>
#include <optional>
#include <string>

#include "engine/log_floor.h"
#include "engine/message_records.h"
#include "engine/scan_family.h"

namespace sluice::engine {

Status Replica::Keep(const journal::Position& position, std::string_view frame) {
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

// The floor that a lane would find at its start. The owner's would not do: positions in the log
// differ from node to node.
StatusOr<log::Position> Replica::UnneededThrough() const {
  SLUICE_CHECK(is_synced(), "the store must know all messages of the log");
  log::Position unneeded = recovered_.log->stats().end;
  SLUICE_RETURN_IF_ERROR(ScanFamily(
      store_, store::Family::kExtent, [&](std::string_view key, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const core::Incarnation topic,
                                store::DecodeIncarnationKey(store::Family::kExtent, key));
        SLUICE_ASSIGN_OR_RETURN(const core::TopicExtent extent, DecodeExtent(value));
        SLUICE_ASSIGN_OR_RETURN(const std::optional<log::Position> floor,
                                ReadTopicFloor(store_, topic, extent));
        if (floor) unneeded = std::min(unneeded, *floor - 1);
        return absl::OkStatus();
      }));
  return unneeded;
}

}  // namespace sluice::engine
