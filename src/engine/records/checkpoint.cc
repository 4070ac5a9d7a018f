// SPDX-License-Identifier: Apache-2.0
#include "engine/records/checkpoint.h"

#include "base/cluster_format.h"
#include "engine/records/record_codec.h"

namespace sluice::engine {

std::uint8_t CheckpointVersion(const Checkpoint& checkpoint) {
  if (checkpoint.data_format != 0) return 3;
  return checkpoint.next_id != 0 ? 2 : 1;
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, Checkpoint> checkpoint) {
  c.Time(checkpoint.time);
  c.Varint(checkpoint.next_incarnation);
  c.Varint(checkpoint.next_sequence);
  c.Time(checkpoint.tombstone_floor);
  c.U64(checkpoint.generated_id_key);
  c.Varint(checkpoint.epoch);
  c.Varint(checkpoint.next_message_incarnation);
  if (c.version() >= 2) c.Varint(checkpoint.next_id);
  if (c.version() >= 3) c.Varint(checkpoint.data_format);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, Meta> meta) {
  c.Varint(meta.applied);
  Fields(c, meta.checkpoint);
}

void PutCheckpoint(ByteWriter& w, const Checkpoint& checkpoint) {
  RecordEncoder encoder(w, CheckpointVersion(checkpoint));
  Fields(encoder, checkpoint);
}

Checkpoint GetCheckpoint(ByteReader& r, std::uint8_t version) {
  Checkpoint checkpoint;
  RecordDecoder decoder(r, version);
  Fields(decoder, checkpoint);
  return checkpoint;
}

Status CheckDataFormat(const Checkpoint& checkpoint) {
  if (checkpoint.data_format <= kFormatNewest) return {};
  return FailedPrecondition(
      "a newer version of Sluice has written data of format {}, and this version reads formats up "
      "to {}; start the newer version, or restore a backup from before the upgrade",
      checkpoint.data_format, kFormatNewest);
}

std::string EncodeMeta(const Meta& meta) {
  return EncodeRecord(meta, 0, CheckpointVersion(meta.checkpoint));
}
StatusOr<Meta> DecodeMeta(std::string_view value) {
  SLUICE_ASSIGN_OR_RETURN(const Meta meta,
                          DecodeRecord<Meta>("meta", value, kCheckpointVersionLast));
  SLUICE_RETURN_IF_ERROR(CheckDataFormat(meta.checkpoint));
  return meta;
}

}  // namespace sluice::engine
