// SPDX-License-Identifier: Apache-2.0
#include "engine/records/checkpoint.h"

#include "engine/records/record_codec.h"

namespace sluice::engine {

static std::uint8_t CheckpointVersion(bool has_next_id) { return has_next_id ? 2 : 1; }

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
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, Meta> meta) {
  c.Varint(meta.applied);
  Fields(c, meta.checkpoint);
}

void PutCheckpoint(ByteWriter& w, const Checkpoint& checkpoint) {
  RecordEncoder encoder(w, CheckpointVersion(checkpoint.next_id != 0));
  Fields(encoder, checkpoint);
}

Checkpoint GetCheckpoint(ByteReader& r, bool has_next_id) {
  Checkpoint checkpoint;
  RecordDecoder decoder(r, CheckpointVersion(has_next_id));
  Fields(decoder, checkpoint);
  return checkpoint;
}

std::string EncodeMeta(const Meta& meta) {
  return EncodeRecord(meta, 0, CheckpointVersion(meta.checkpoint.next_id != 0));
}
StatusOr<Meta> DecodeMeta(std::string_view value) {
  return DecodeRecord<Meta>("meta", value, CheckpointVersion(/*has_next_id=*/true));
}

}  // namespace sluice::engine
