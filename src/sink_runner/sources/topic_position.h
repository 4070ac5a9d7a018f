// SPDX-License-Identifier: Apache-2.0
#pragma once

// How far a Kafka topic is read, as checkpoints keep it (docs/format/checkpoint.md).
//
// A value; any thread.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"

namespace sluice::sink_runner {

/// Recognizes a record, and with it a topic, since another may be created under the same name.
struct RecordMark {
  std::int64_t offset = -1;  // -1: no record
  std::int64_t timestamp_millis = -1;
  friend bool operator==(const RecordMark&, const RecordMark&) = default;
};

struct PartitionPosition {
  std::int64_t next = 0;
  RecordMark last;  // the last record before `next`, if it is known
  friend bool operator==(const PartitionPosition&, const PartitionPosition&) = default;
};

struct TopicPosition {
  std::string cluster_id;
  std::vector<PartitionPosition> partitions;  // empty before the first start

  [[nodiscard]] std::string Encode() const;
  /// Errors: DATA_LOSS.
  static StatusOr<TopicPosition> Decode(std::string_view bytes);
  friend bool operator==(const TopicPosition&, const TopicPosition&) = default;
};

}  // namespace sluice::sink_runner
