// SPDX-License-Identifier: Apache-2.0
#pragma once

// The counters and times that each frame contains besides its changes, and the store's meta record:
// which frame it has applied.
//
// Pure functions; any thread.
// Failure: as in task_records.h.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/codec.h"
#include "core/incarnation.h"
#include "core/tasks/model.h"
#include "log/log.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::engine {

struct Checkpoint {
  Time time = absl::UnixEpoch();  // the core's clock; never goes backwards
  core::Incarnation next_incarnation = 1;
  core::Sequence next_sequence = 1;
  Time tombstone_floor = absl::UnixEpoch();
  std::uint64_t generated_id_key = 0;
  /// Counts the starts of the server on this data.
  std::uint64_t epoch = 0;
  /// Of topics, subscriptions and their deliveries; apart from those of queues.
  core::Incarnation next_message_incarnation = 1;
  /// No id block has used this number or a greater one. Zero means that there are no id blocks, and
  /// that the checkpoint is written in the format of earlier releases.
  std::uint64_t next_id = 0;
};

/// The record under store::kMetaKey.
struct Meta {
  log::Position applied = log::kBeginning;
  Checkpoint checkpoint;
};

void PutCheckpoint(ByteWriter& w, const Checkpoint& checkpoint);
[[nodiscard]] Checkpoint GetCheckpoint(ByteReader& r, bool has_next_id);

[[nodiscard]] std::string EncodeMeta(const Meta& meta);
[[nodiscard]] StatusOr<Meta> DecodeMeta(std::string_view value);

}  // namespace sluice::engine
