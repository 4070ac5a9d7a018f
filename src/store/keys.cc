// SPDX-License-Identifier: Apache-2.0
#include "store/keys.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "base/codec.h"
#include "store/damage.h"

namespace sluice::store {
namespace {

constexpr std::size_t kFieldBytes = 8;

char TagOf(Family family) { return static_cast<char>(family); }

/// A key with its tag and capacity for the fields.
std::string Begin(Family family, std::size_t fields, std::size_t name_bytes = 0) {
  std::string key;
  key.reserve(1 + fields * kFieldBytes + name_bytes);
  key.push_back(TagOf(family));
  return key;
}

std::string Named(Family family, std::string_view name) {
  std::string key = Begin(family, 0, name.size());
  key.append(name);
  return key;
}

std::string Sequenced(Family family, std::uint64_t incarnation, std::uint64_t sequence) {
  std::string key = Begin(family, 2);
  ByteWriter w(&key);
  w.OrderedU64(incarnation);
  w.OrderedU64(sequence);
  return key;
}

std::string OfIncarnation(Family family, std::uint64_t incarnation) {
  std::string key = Begin(family, 1);
  ByteWriter(&key).OrderedU64(incarnation);
  return key;
}

std::string OfExpiry(std::int64_t expiry_us) {
  std::string key = Begin(Family::kExpiry, 1);
  ByteWriter(&key).OrderedI64(expiry_us);
  return key;
}

std::string OfScheduleTime(std::uint64_t incarnation, std::int64_t schedule_us) {
  std::string key = Begin(Family::kSchedule, 3);
  ByteWriter w(&key);
  w.OrderedU64(incarnation);
  w.OrderedI64(schedule_us);
  return key;
}

std::string OfFlowSchedule(std::uint64_t incarnation, std::string_view flow) {
  if (flow.empty()) return OfIncarnation(Family::kSchedule, incarnation);
  std::string key = Begin(Family::kFlowSchedule, 4, flow.size());
  ByteWriter w(&key);
  w.OrderedU64(incarnation);
  w.Bytes(flow);
  return key;
}

std::string WithPosition(std::string key, std::int64_t time_us, std::uint64_t sequence) {
  ByteWriter w(&key);
  w.OrderedI64(time_us);
  w.OrderedU64(sequence);
  return key;
}

std::string Hex(std::string_view bytes) {
  return absl::BytesToHexString({bytes.data(), bytes.size()});
}

Status Damaged(std::string_view key, Family family, std::string_view why) {
  return StoreDamage("store key {}: not a key of family {}: {}", Hex(key), TagOf(family), why);
}

/// A reader of the fields after the tag. The size of the key is fixed, or the key ends in a name of
/// at least one byte (`is_named`).
StatusOr<ByteReader> Open(std::string_view key, Family family, std::size_t fields, bool is_named) {
  if (key.empty() || key[0] != TagOf(family)) return Damaged(key, family, "another tag");
  const std::size_t fixed = 1 + fields * kFieldBytes;
  if (is_named && key.size() <= fixed) return Damaged(key, family, "no name");
  if (!is_named && key.size() != fixed) return Damaged(key, family, "wrong size");
  return ByteReader(key.substr(1));
}

StatusOr<DecodedScheduleKey> DecodeTimed(std::string_view key, Family family) {
  const bool has_flow = family == Family::kFlowSchedule;
  SLUICE_ASSIGN_OR_RETURN(ByteReader r, Open(key, family, 3, has_flow));
  DecodedScheduleKey out;
  out.incarnation = r.OrderedU64();
  if (has_flow) out.flow = r.Bytes();
  out.schedule_us = r.OrderedI64();
  out.sequence = r.OrderedU64();
  if (!r.done() || has_flow == out.flow.empty()) return Damaged(key, family, "wrong size");
  return out;
}

StatusOr<DecodedTaskKey> DecodeSequenced(std::string_view key, Family family) {
  SLUICE_ASSIGN_OR_RETURN(ByteReader r, Open(key, family, 2, false));
  DecodedTaskKey out;
  out.incarnation = r.OrderedU64();
  out.sequence = r.OrderedU64();
  return out;
}

}  // namespace

std::string QueueKey(std::string_view queue_name) { return Named(Family::kQueue, queue_name); }

std::string ReservationKey(std::string_view queue_name) {
  return Named(Family::kReservation, queue_name);
}

std::string BodyKey(std::uint64_t incarnation, std::uint64_t sequence) {
  return Sequenced(Family::kBody, incarnation, sequence);
}

std::string ProgressKey(std::uint64_t incarnation, std::uint64_t sequence) {
  return Sequenced(Family::kProgress, incarnation, sequence);
}

std::string ScheduleKey(std::uint64_t incarnation, std::int64_t schedule_us,
                        std::uint64_t sequence) {
  std::string key = OfScheduleTime(incarnation, schedule_us);
  ByteWriter(&key).OrderedU64(sequence);
  return key;
}

std::string FlowScheduleKey(std::uint64_t incarnation, std::string_view flow,
                            std::int64_t schedule_us, std::uint64_t sequence) {
  if (flow.empty()) return ScheduleKey(incarnation, schedule_us, sequence);
  return WithPosition(OfFlowSchedule(incarnation, flow), schedule_us, sequence);
}

std::string FlowKey(std::uint64_t incarnation, std::string_view flow) {
  return QueueKeyKey(Family::kFlow, incarnation, flow);
}

std::string QueueKeyKey(Family family, std::uint64_t incarnation, std::string_view key) {
  return OfIncarnation(family, incarnation).append(key);
}

std::string TurnKey(std::uint64_t incarnation, std::int64_t turn_us, std::uint64_t ticket) {
  return WithPosition(OfIncarnation(Family::kTurn, incarnation), turn_us, ticket);
}

std::string NameKey(std::uint64_t incarnation, std::string_view task_id) {
  std::string key = Begin(Family::kName, 1, task_id.size());
  ByteWriter w(&key);
  w.OrderedU64(incarnation);
  w.Raw(task_id);
  return key;
}

std::string ExpiryKey(std::int64_t expiry_us, std::uint64_t incarnation, std::string_view task_id) {
  std::string key = Begin(Family::kExpiry, 2, task_id.size());
  ByteWriter w(&key);
  w.OrderedI64(expiry_us);
  w.OrderedU64(incarnation);
  w.Raw(task_id);
  return key;
}

std::string CountersKey(std::uint64_t incarnation) {
  return OfIncarnation(Family::kCounters, incarnation);
}

std::string DeadLetterKey(std::uint64_t incarnation, std::uint64_t sequence) {
  return Sequenced(Family::kDeadLetter, incarnation, sequence);
}

std::string DeadHeadKey(std::uint64_t incarnation, std::uint64_t sequence) {
  return Sequenced(Family::kDeadHead, incarnation, sequence);
}

std::string NamedKey(Family family, std::string_view name) { return Named(family, name); }

std::string IncarnationKey(Family family, std::uint64_t incarnation) {
  return OfIncarnation(family, incarnation);
}

std::string SequenceKey(Family family, std::uint64_t incarnation, std::uint64_t sequence) {
  return Sequenced(family, incarnation, sequence);
}

StatusOr<std::uint64_t> IncarnationOf(std::string_view key) {
  if (key.size() < 1 + kFieldBytes) return StoreDamage("store key {}: no incarnation", Hex(key));
  return ByteReader(key.substr(1)).OrderedU64();
}

StatusOr<std::uint64_t> DecodeIncarnationKey(Family family, std::string_view key) {
  SLUICE_ASSIGN_OR_RETURN(ByteReader r, Open(key, family, 1, false));
  return r.OrderedU64();
}

StatusOr<DecodedTaskKey> DecodeSequenceKey(Family family, std::string_view key) {
  return DecodeSequenced(key, family);
}

StatusOr<std::string_view> DecodeReservationKey(std::string_view key) {
  SLUICE_ASSIGN_OR_RETURN(const ByteReader r, Open(key, Family::kReservation, 0, true));
  return r.rest();
}

StatusOr<DecodedTaskKey> DecodeBodyKey(std::string_view key) {
  return DecodeSequenced(key, Family::kBody);
}

StatusOr<DecodedScheduleKey> DecodeScheduleKey(std::string_view key) {
  return DecodeTimed(key, key.starts_with(TagOf(Family::kFlowSchedule)) ? Family::kFlowSchedule
                                                                        : Family::kSchedule);
}

StatusOr<DecodedScheduleKey> DecodeTurnKey(std::string_view key) {
  return DecodeTimed(key, Family::kTurn);
}

StatusOr<DecodedExpiryKey> DecodeExpiryKey(std::string_view key) {
  SLUICE_ASSIGN_OR_RETURN(ByteReader r, Open(key, Family::kExpiry, 2, true));
  DecodedExpiryKey out;
  out.expiry_us = r.OrderedI64();
  out.incarnation = r.OrderedU64();
  out.task_id = r.rest();
  return out;
}

StatusOr<DecodedTaskKey> DecodeDeadHeadKey(std::string_view key) {
  return DecodeSequenced(key, Family::kDeadHead);
}

KeyRange SequenceRange(Family family, std::uint64_t incarnation, std::uint64_t first,
                       std::uint64_t last) {
  return {.from = Sequenced(family, incarnation, first),
          .to = KeyAfter(Sequenced(family, incarnation, last))};
}

KeyRange PrefixRange(std::string prefix) {
  // The end is the smallest key above all with the prefix: trailing 0xFF bytes, which have no
  // successor, are removed, and the byte before them is incremented.
  std::string to = prefix;
  while (!to.empty() && to.back() == '\xFF') to.pop_back();
  SLUICE_CHECK(!to.empty(), "a prefix of 0xFF bytes alone has no end");
  to.back() = static_cast<char>(static_cast<unsigned char>(to.back()) + 1);
  return {.from = std::move(prefix), .to = std::move(to)};
}

std::string KeyAfter(std::string_view key) {
  std::string after;
  after.reserve(key.size() + 1);
  after.append(key);
  after.push_back('\0');
  return after;
}

KeyRange FamilyRange(Family family) { return PrefixRange(std::string(1, TagOf(family))); }

KeyRange IncarnationRange(Family family, std::uint64_t incarnation) {
  switch (family) {
    case Family::kBody:
    case Family::kCounters:
    case Family::kDeadLetter:
    case Family::kDeadHead:
    case Family::kDelivery:
    case Family::kDone:
    case Family::kExtent:
    case Family::kFailingKey:
    case Family::kFlow:
    case Family::kFlowSchedule:
    case Family::kIdBlock:
    case Family::kKeyRecord:
    case Family::kMessages:
    case Family::kName:
    case Family::kProgress:
    case Family::kSchedule:
    case Family::kTurn:
      return PrefixRange(OfIncarnation(family, incarnation));
    case Family::kCluster:
    case Family::kExpiry:
    case Family::kHistory:
    case Family::kJob:
    case Family::kJobProgress:
    case Family::kMeta:
    case Family::kOperation:
    case Family::kQueue:
    case Family::kReservation:
    case Family::kSchema:
    case Family::kSnapshot:
    case Family::kSubscription:
    case Family::kTopic:
      break;
  }
  CheckFailed(__FILE__, __LINE__, "family", "keys of this family do not begin with an incarnation");
}

std::array<KeyRange, 12> IncarnationRanges(std::uint64_t incarnation) {
  return {IncarnationRange(Family::kBody, incarnation),
          IncarnationRange(Family::kCounters, incarnation),
          IncarnationRange(Family::kDeadLetter, incarnation),
          IncarnationRange(Family::kDeadHead, incarnation),
          IncarnationRange(Family::kName, incarnation),
          IncarnationRange(Family::kProgress, incarnation),
          IncarnationRange(Family::kSchedule, incarnation),
          IncarnationRange(Family::kFlow, incarnation),
          IncarnationRange(Family::kFlowSchedule, incarnation),
          IncarnationRange(Family::kTurn, incarnation),
          IncarnationRange(Family::kKeyRecord, incarnation),
          IncarnationRange(Family::kFailingKey, incarnation)};
}

KeyRange BodyRange(std::uint64_t incarnation, std::uint64_t sequence_from) {
  return {.from = BodyKey(incarnation, sequence_from),
          .to = IncarnationRange(Family::kBody, incarnation).to};
}

KeyRange FlowScheduleRange(std::uint64_t incarnation, std::string_view flow) {
  return PrefixRange(OfFlowSchedule(incarnation, flow));
}

KeyRange FlowRange(std::uint64_t incarnation, std::string_view after) {
  return {.from = KeyAfter(FlowKey(incarnation, after)),
          .to = IncarnationRange(Family::kFlow, incarnation).to};
}

KeyRange ExpiryRange(std::int64_t from_us, std::int64_t to_us) {
  return {.from = OfExpiry(from_us), .to = OfExpiry(to_us)};
}

}  // namespace sluice::store
