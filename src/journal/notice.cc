// SPDX-License-Identifier: Apache-2.0
#include "journal/notice.h"

#include <algorithm>

#include "base/codec.h"
#include "base/status.h"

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

std::string EncodeNotice(const Notice& notice) {
  std::string out;
  ByteWriter w(&out);
  w.U8(static_cast<std::uint8_t>(notice.standing));
  w.Bytes(notice.address);
  w.Bytes(notice.cluster);
  PutFrameMark(w, notice.data);
  PutFrameMark(w, notice.journal);
  PutRecoveries(w, notice.recoveries);
  w.Bytes(notice.grant);
  w.Bytes(notice.activity);
  return out;
}

StatusOr<Notice> DecodeNotice(std::string_view body) {
  ByteReader r(body);
  Notice notice{.standing = static_cast<Standing>(r.U8()),
                .address = std::string(r.Bytes()),
                .cluster = std::string(r.Bytes()),
                .data = GetFrameMark(r),
                .journal = GetFrameMark(r),
                .recoveries = GetRecoveries(r),
                .grant = std::string(r.Bytes()),
                .activity = std::string(r.Bytes())};
  if (!r.ok()) return DataLoss("a notice in the journal is truncated");
  return notice;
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
