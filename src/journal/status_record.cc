// SPDX-License-Identifier: Apache-2.0
#include "journal/status_record.h"

#include <algorithm>

#include "base/codec.h"
#include "sluice/status.h"

namespace sluice::journal {
namespace {

void PutFrameMark(ByteWriter& w, const FrameMark& mark) {
  w.U64(mark.link.id);
  w.SignedVarint(mark.link.offset);
  w.SignedVarint(ToMicros(mark.time));
  w.Varint(mark.recoveries);
}

FrameMark GetFrameMark(ByteReader& r) {
  return {{r.U64(), r.SignedVarint()}, FromMicros(r.SignedVarint()), r.Varint()};
}

}  // namespace

Recoveries Recovery::AppliedTo(const Recoveries& before, Offset offset) const {
  return {std::max(count, before.count), offset, base_id != 0 ? offset : before.floor};
}

std::string EncodeStatusRecord(const StatusRecord& status_record) {
  std::string out;
  ByteWriter w(&out);
  w.U8(static_cast<std::uint8_t>(status_record.replica_state));
  w.Bytes(status_record.address);
  w.Bytes(status_record.cluster);
  PutFrameMark(w, status_record.data);
  PutFrameMark(w, status_record.journal);
  PutRecoveries(w, status_record.recoveries);
  w.Bytes(status_record.grant);
  w.Bytes(status_record.activity);
  return out;
}

StatusOr<StatusRecord> DecodeStatusRecord(std::string_view body) {
  ByteReader r(body);
  StatusRecord status_record{.replica_state = static_cast<ReplicaState>(r.U8()),
                             .address = std::string(r.Bytes()),
                             .cluster = std::string(r.Bytes()),
                             .data = GetFrameMark(r),
                             .journal = GetFrameMark(r),
                             .recoveries = GetRecoveries(r),
                             .grant = std::string(r.Bytes()),
                             .activity = std::string(r.Bytes())};
  if (!r.ok()) return DataLoss("a notice in the journal is truncated");
  return status_record;
}

std::string EncodeRecovery(const Recovery& recovery) {
  std::string out;
  ByteWriter w(&out);
  w.Varint(recovery.count);
  w.SignedVarint(recovery.read_to);
  w.U64(recovery.base_id);
  return out;
}

StatusOr<Recovery> DecodeRecovery(std::string_view body) {
  ByteReader r(body);
  const Recovery recovery{r.Varint(), r.SignedVarint(), r.U64()};
  if (!r.ok()) return DataLoss("a recovery record in the journal is truncated");
  return recovery;
}

}  // namespace sluice::journal
