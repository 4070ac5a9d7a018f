// SPDX-License-Identifier: Apache-2.0
#include "journal/record.h"

#include "base/codec.h"
#include "base/crc32c.h"

namespace sluice::journal {
namespace {

constexpr std::string_view kMagic = "\x89SLJ";  // no text begins like this
constexpr std::uint8_t kHeaderVersion = 1;

void PutLink(ByteWriter& w, const LinkName& link) {
  w.U64(link.id);
  w.U64(static_cast<std::uint64_t>(link.offset));
}

LinkName GetLink(ByteReader& r) { return {r.U64(), static_cast<Offset>(r.U64())}; }

bool IsPossible(const Header& header) {
  return header.kind >= Kind::kClaim && header.kind <= Kind::kRecovery && header.id != 0 &&
         header.part < header.parts && (header.parts == 1 || header.kind == Kind::kFrame);
}

}  // namespace

std::string EncodeHeader(const Header& header, std::string_view body) {
  std::string out(kMagic);
  ByteWriter w(&out);
  w.U8(kHeaderVersion);
  w.U8(static_cast<std::uint8_t>(header.kind));
  w.U64(header.cluster_id);
  w.U64(header.id);
  PutLink(w, header.predecessor);
  w.U32(header.part);
  w.U32(header.parts);
  w.U32(Crc32c(body));
  w.U32(Crc32c(out));
  return out;
}

bool IsOurs(std::string_view record) { return record.starts_with(kMagic); }

StatusOr<Record> DecodeRecord(std::string_view record) {
  ByteReader r(record.substr(kMagic.size()));
  if (const std::uint8_t version = r.U8(); version > kHeaderVersion) {
    return FailedPrecondition("it has version {}, and this build reads {}: upgrade this node",
                              version, kHeaderVersion);
  }
  const Header header{.kind = static_cast<Kind>(r.U8()),
                      .cluster_id = r.U64(),
                      .id = r.U64(),
                      .predecessor = GetLink(r),
                      .part = r.U32(),
                      .parts = r.U32()};
  const std::uint32_t body_checksum = r.U32();
  const std::string_view checked = record.substr(0, record.size() - r.rest().size());
  if (r.U32() != Crc32c(checked) || !r.ok() || body_checksum != Crc32c(r.rest()) ||
      !IsPossible(header)) {
    return DataLoss("it is damaged: start this node from a newer backup of another one");
  }
  return Record{header, r.rest()};
}

std::string EncodeClusterConfig(const ClusterConfig& config) {
  std::string out;
  ByteWriter w(&out);
  w.U32(config.format);
  w.Bytes(config.cluster);
  w.Bytes(config.secret);
  w.U8(config.is_adopted ? 1 : 0);
  w.Varint(config.epoch);
  w.Bytes(config.owner);
  w.SignedVarint(ToMicros(config.lease));
  w.Bytes(config.successor);
  return out;
}

static StatusOr<ClusterConfig> GetClusterConfig(ByteReader& r) {
  ClusterConfig config{.format = r.U32(),
                       .cluster = std::string(r.Bytes()),
                       .secret = std::string(r.Bytes()),
                       .is_adopted = r.U8() != 0,
                       .epoch = r.Varint(),
                       .owner = std::string(r.Bytes()),
                       .lease = DurationFromMicros(r.SignedVarint()),
                       .successor = std::string(r.Bytes())};
  // A later format may add fields, and must be refused by its number.
  if (!r.ok()) return DataLoss("the terms of a cluster are cut short");
  return config;
}

StatusOr<ClusterConfig> DecodeClusterConfig(std::string_view body) {
  ByteReader r(body);
  return GetClusterConfig(r);
}

void PutRecoveries(ByteWriter& w, const Recoveries& recoveries) {
  w.Varint(recoveries.count);
  w.SignedVarint(recoveries.last);
  w.SignedVarint(recoveries.floor);
}

Recoveries GetRecoveries(ByteReader& r) { return {r.Varint(), r.SignedVarint(), r.SignedVarint()}; }

std::string EncodePosition(const Position& position) {
  std::string out;
  ByteWriter w(&out);
  w.U64(position.cluster_id);
  PutLink(w, position.link);
  w.Raw(EncodeClusterConfig(position.config));
  if (position.recoveries.count > 0) PutRecoveries(w, position.recoveries);
  return out;
}

StatusOr<Position> DecodePosition(std::string_view bytes) {
  ByteReader r(bytes);
  Position position{.cluster_id = r.U64(), .link = GetLink(r)};
  SLUICE_ASSIGN_OR_RETURN(position.config, GetClusterConfig(r));
  if (!r.done()) position.recoveries = GetRecoveries(r);
  if (!r.ok()) return DataLoss("the position in the journal is cut short");
  return position;
}

}  // namespace sluice::journal
