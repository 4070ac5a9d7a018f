// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the checkpoint: the engine's counters and times, which every frame contains in addition
// to its changes. Also defines the store's meta record, which says up to which frame the store is
// current.
//
// Threading: any thread may call these pure functions.
// Failure: decoders return the errors that task_records.h describes.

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

/// Up to this format, a cluster does not state the format of its data (Checkpoint::data_format),
/// because its nodes may go back to versions that cannot read the statement.
inline constexpr std::uint32_t kLastUnstatedFormat = 7;

struct Checkpoint {
  Time time = absl::UnixEpoch();  // the engine's time, which never goes backwards
  core::Incarnation next_incarnation = 1;
  core::Sequence next_sequence = 1;
  Time tombstone_floor = absl::UnixEpoch();
  std::uint64_t generated_id_key = 0;
  /// Counts the starts of the server on this data.
  std::uint64_t epoch = 0;
  /// The next incarnation (unique number) for a topic, a subscription or a subscription's delivery
  /// state. Queues are numbered separately, by `next_incarnation`.
  core::Incarnation next_message_incarnation = 1;
  /// All ids of tasks and messages that have been reserved so far are below this number
  /// (id_blocks.h). Zero means that there are no id blocks, and that the checkpoint is written in
  /// the format of earlier releases.
  std::uint64_t next_id = 0;
  /// The newest format (base/cluster_format.h) whose records the data may contain, or zero if that
  /// is not stated. It never decreases. A version refuses to open data of a format that it does not
  /// know, and versions before 0.5.0 refuse any data that states its format.
  std::uint32_t data_format = 0;
};

/// The record under store::kMetaKey.
struct Meta {
  log::Position applied = log::kBeginning;
  Checkpoint checkpoint;
};

/// Returns the earliest version of the checkpoint's layout that can hold its values: 2 adds
/// `next_id`, and 3 adds `data_format`. It is also the version of the meta record.
[[nodiscard]] std::uint8_t CheckpointVersion(const Checkpoint& checkpoint);
inline constexpr std::uint8_t kCheckpointVersionLast = 3;

void PutCheckpoint(ByteWriter& w, const Checkpoint& checkpoint);
[[nodiscard]] Checkpoint GetCheckpoint(ByteReader& r, std::uint8_t version);
/// Returns FAILED_PRECONDITION if a newer version has written the data.
Status CheckDataFormat(const Checkpoint& checkpoint);

[[nodiscard]] std::string EncodeMeta(const Meta& meta);
[[nodiscard]] StatusOr<Meta> DecodeMeta(std::string_view value);

}  // namespace sluice::engine
