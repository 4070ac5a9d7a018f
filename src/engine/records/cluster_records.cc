// SPDX-License-Identifier: Apache-2.0
#include "engine/records/cluster_records.h"

#include "engine/records/checkpoint.h"
#include "engine/records/record_codec.h"
#include "store/keys.h"

namespace sluice::engine {

struct StoredPosition {
  std::uint64_t epoch = 0;
  std::string_view position;
};

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, StoredPosition> stored) {
  c.Varint(stored.epoch);
  c.Bytes(stored.position);
}

static std::string PositionKey() { return store::NamedKey(store::Family::kCluster, ""); }

void PutJournalPosition(std::string_view position, std::uint64_t epoch, store::Batch* batch) {
  batch->Put(PositionKey(), EncodeRecord(StoredPosition{epoch, position}));
}

StatusOr<journal::LocalData> ReadLocalData(const store::Store& store) {
  journal::LocalData data;
  std::string value;
  SLUICE_ASSIGN_OR_RETURN(store::Lookup lookup,
                          store.Get(store::kMetaKey, store::ReadMode::kBlocking, &value));
  if (lookup == store::Lookup::kAbsent) return data;
  data.is_empty = false;
  SLUICE_ASSIGN_OR_RETURN(const Meta meta, DecodeMeta(value));
  data.time = meta.checkpoint.time;
  SLUICE_ASSIGN_OR_RETURN(lookup, store.Get(PositionKey(), store::ReadMode::kBlocking, &value));
  if (lookup == store::Lookup::kAbsent) return data;
  SLUICE_ASSIGN_OR_RETURN(const auto stored,
                          DecodeRecord<StoredPosition>("journal position", value));
  // Each start counts the epoch up, also one of a release that knows no clusters.
  if (stored.epoch != meta.checkpoint.epoch) return data;
  SLUICE_ASSIGN_OR_RETURN(data.position, journal::DecodePosition(stored.position));
  return data;
}

std::string SharedValueKey(std::string_view name) {
  SLUICE_CHECK(!name.empty(), "the key without a name has the position");
  return store::NamedKey(store::Family::kCluster, name);
}

StatusOr<std::string> ReadSharedValue(const store::Store& store, std::string_view name) {
  std::string value;
  SLUICE_ASSIGN_OR_RETURN(const store::Lookup lookup,
                          store.Get(SharedValueKey(name), store::ReadMode::kBlocking, &value));
  if (lookup == store::Lookup::kAbsent) return NotFound("the cluster has no {}", name);
  return value;
}

}  // namespace sluice::engine
