// SPDX-License-Identifier: Apache-2.0
#include "engine/records/history_records.h"

#include <algorithm>

#include "base/crc32c.h"
#include "engine/records/record_codec.h"
#include "engine/records/request_fields.h"
#include "engine/records/task_records.h"

namespace sluice::engine {
namespace {

enum class HistoryTag : std::uint8_t {
  kBucket = 'b',
  kContent = 'c',
  kEntry = 'e',
  kCopyIndex = 'l',
  kKeyIndex = 'k',
  kNameIndex = 'n',
  kRequest = 'r',
};

constexpr std::uint8_t kBucketVersionWithKind = 2;
/// Version 2 of an entry adds what its `webhook-id` was. Combined buckets never have it.
constexpr std::uint8_t kEntryVersionWithWebhookId = 2;
constexpr std::size_t kHistoryKeyBytesMax = 31;
constexpr std::size_t kHistoryAddressBytes = 16;
constexpr std::size_t kUsualEntryBytes = 128;
constexpr int kNumberBitsPerMicrosecond = 10;

std::string BucketPrefix(HistoryTag tag, HistoryNumber bucket) {
  std::string key;
  key.reserve(kHistoryKeyBytesMax);
  key += static_cast<char>(store::Family::kHistory);
  key += static_cast<char>(tag);
  ByteWriter(&key).OrderedU64(bucket);
  return key;
}

std::string IndexPrefix(HistoryTag tag, HistoryNumber bucket, std::string_view text) {
  std::string key = BucketPrefix(HistoryTag::kContent, bucket) + static_cast<char>(tag);
  ByteWriter(&key).U32(Crc32c(text));
  return key;
}

}  // namespace

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, HistoryBucket> bucket) {
  c.U64(bucket.first);
  c.U64(bucket.last);
  c.Time(bucket.first_time);
  c.Time(bucket.last_time);
  c.Varint(bucket.bytes);
  if (c.version() < kBucketVersionWithKind) return;
  using Kind = HistoryBucket::Kind;
  c.Enum(bucket.kind, Kind::kEntries, Kind::kRequestsOfCopies, "kind");
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::HistoryEntry> entry) {
  c.Enum(entry.end, core::TaskEnd::kDone, core::TaskEnd::kExhausted, "outcome");
  c.Time(entry.end_time);
  if (entry.end == core::TaskEnd::kPurged) return c.Varint(entry.purged_count);
  c.Varint(entry.sequence);
  c.Bytes(entry.task_id);
  c.Bytes(entry.destination);
  c.Bytes(entry.custom_key);
  c.TimeSince(entry.end_time, entry.create_time);
  c.Int(entry.dispatch_count);
  c.Int(entry.http_status);
  c.Int(entry.code);
  c.Duration(entry.latency);
  if (c.version() < kEntryVersionWithWebhookId) return;
  c.KnownFlags("flags", entry.is_signed, entry.origin);
  c.Bytes(entry.own_webhook_id);
  if (entry.origin) Fields(c, *entry.origin);
}

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::TaskCopy> copy) {
  c.Bytes(copy.original_id);
  c.Bytes(copy.copy_id);
}

HistoryNumber HistoryNumberAt(Time time) {
  constexpr std::int64_t kMicrosMax = std::int64_t{1} << (63 - kNumberBitsPerMicrosecond);
  return static_cast<HistoryNumber>(std::clamp<std::int64_t>(ToMicros(time), 0, kMicrosMax))
         << kNumberBitsPerMicrosecond;
}

std::string BucketKey(const HistoryBucket& bucket) {
  std::string key = BucketPrefix(HistoryTag::kBucket, bucket.first);
  if (!bucket.has_entries()) key += static_cast<char>(HistoryTag::kRequest);
  return key;
}

store::KeyRange AllBucketKeys() {
  return {BucketPrefix(HistoryTag::kBucket, 0),
          BucketPrefix(HistoryTag::kBucket, kHistoryNumberMax)};
}

store::KeyRange BucketContent(const HistoryBucket& bucket) {
  const HistoryTag tag = bucket.has_entries() ? HistoryTag::kContent : HistoryTag::kRequest;
  return store::PrefixRange(BucketPrefix(tag, bucket.first));
}

std::string RequestPrefix(HistoryNumber bucket) {
  return BucketPrefix(HistoryTag::kRequest, bucket);
}

std::string EntryPrefix(HistoryNumber bucket) {
  return BucketPrefix(HistoryTag::kContent, bucket) + static_cast<char>(HistoryTag::kEntry);
}

std::string KeyIndexPrefix(HistoryNumber bucket, std::string_view key) {
  return IndexPrefix(HistoryTag::kKeyIndex, bucket, key);
}

std::string NameIndexPrefix(HistoryNumber bucket, std::string_view task_id) {
  return IndexPrefix(HistoryTag::kNameIndex, bucket, task_id);
}

std::string CopyIndexPrefix(HistoryNumber bucket, std::string_view original_id) {
  return IndexPrefix(HistoryTag::kCopyIndex, bucket, original_id);
}

std::string HistoryKey(std::string prefix, HistoryAddress address) {
  ByteWriter writer(&prefix);
  writer.OrderedU64(address.queue);
  writer.OrderedU64(~address.number);
  return prefix;
}

store::KeyRange HistoryRange(const std::string& prefix, core::Incarnation queue,
                             HistoryNumber newest, HistoryNumber oldest) {
  return {HistoryKey(prefix, {queue, newest}),
          store::KeyAfter(HistoryKey(prefix, {queue, oldest}))};
}

HistoryAddress AddressInHistoryKey(std::string_view key) {
  SLUICE_CHECK(key.size() > kHistoryAddressBytes, "a key of the history ends with an address");
  ByteReader reader(key.substr(key.size() - kHistoryAddressBytes));
  return {.queue = reader.OrderedU64(), .number = ~reader.OrderedU64()};
}

std::string EntryKeyFor(std::string_view key) {
  const HistoryNumber bucket = ByteReader(key.substr(2)).OrderedU64();
  return HistoryKey(EntryPrefix(bucket), AddressInHistoryKey(key));
}

std::string EncodeBucket(const HistoryBucket& bucket) {
  const bool is_combined = bucket.kind == HistoryBucket::Kind::kCombined;
  return EncodeRecord(bucket, 0, is_combined ? kRecordVersion : kBucketVersionWithKind);
}

StatusOr<HistoryBucket> DecodeBucket(std::string_view value) {
  return DecodeRecord<HistoryBucket>("history bucket", value, kBucketVersionWithKind);
}

std::string EncodeTaskCopy(const core::TaskCopy& copy) { return EncodeRecord(copy); }
StatusOr<core::TaskCopy> DecodeTaskCopy(std::string_view value) {
  return DecodeRecord<core::TaskCopy>("copy of a task", value);
}

std::string EncodeHistoryEntry(const core::HistoryEntry& entry, HistoryBucket::Kind kind,
                               std::string_view request) {
  const bool has_webhook_id =
      kind != HistoryBucket::Kind::kCombined && (entry.is_signed || !entry.own_webhook_id.empty());
  std::string record = EncodeRecord(entry, kUsualEntryBytes,
                                    has_webhook_id ? kEntryVersionWithWebhookId : kRecordVersion);
  ByteWriter(&record).Bytes(request);
  return record;
}

StatusOr<core::HistoryEntry> DecodeHistoryEntry(core::Incarnation queue, std::string_view value) {
  constexpr std::string_view kKind = "history entry";
  ByteReader reader(value);
  SLUICE_ASSIGN_OR_RETURN(const std::uint8_t version,
                          ReadRecordVersion(reader, kKind, kEntryVersionWithWebhookId));
  core::HistoryEntry entry{.queue = queue};
  RecordDecoder decoder(reader, version);
  Fields(decoder, entry);
  const std::string_view encoded_body = reader.Bytes();
  SLUICE_RETURN_IF_ERROR(decoder.Finish(kKind));
  if (encoded_body.empty()) return entry;
  SLUICE_ASSIGN_OR_RETURN(core::TaskBody body, DecodeBody(entry.sequence, encoded_body));
  entry.body = std::make_shared<const core::TaskBody>(std::move(body));
  return entry;
}

}  // namespace sluice::engine
