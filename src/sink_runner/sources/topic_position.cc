// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/topic_position.h"

#include "base/codec.h"

namespace sluice::sink_runner {

std::string TopicPosition::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Bytes(cluster_id);
  for (const PartitionPosition& partition : partitions) {
    out.SignedVarint(partition.next);
    out.SignedVarint(partition.last.offset);
    out.SignedVarint(partition.last.timestamp_millis);
  }
  return bytes;
}

StatusOr<TopicPosition> TopicPosition::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  TopicPosition position;
  position.cluster_id = in.Bytes();
  while (in.ok() && !in.done()) {
    PartitionPosition& partition = position.partitions.emplace_back();
    partition.next = in.SignedVarint();
    partition.last.offset = in.SignedVarint();
    partition.last.timestamp_millis = in.SignedVarint();
  }
  if (!in.ok()) return DataLoss("the offsets in the checkpoint cannot be read");
  return position;
}

}  // namespace sluice::sink_runner
