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
/// Version 3 adds what is known of the attempts. It stores only the fields that are set, and never
/// a request, so an entry that merely sets a flag is no longer than in the earlier versions.
constexpr std::uint8_t kEntryVersionWithAttempts = 3;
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

std::string ContentPrefix(HistoryTag tag, HistoryNumber bucket) {
  return BucketPrefix(HistoryTag::kContent, bucket) + static_cast<char>(tag);
}

std::string IndexPrefix(HistoryTag tag, HistoryNumber bucket, std::uint32_t hash) {
  std::string key = ContentPrefix(tag, bucket);
  ByteWriter(&key).U32(hash);
  return key;
}

std::uint8_t VersionOfEntry(const core::HistoryEntry& entry, HistoryBucket::Kind kind) {
  if (kind == HistoryBucket::Kind::kCombined) return kRecordVersion;
  if (!entry.failures.empty() || !entry.sent_url.empty() || entry.is_sent_as_created ||
      entry.has_final_status) {
    return kEntryVersionWithAttempts;
  }
  return entry.is_signed || !entry.own_webhook_id.empty() ? kEntryVersionWithWebhookId
                                                          : kRecordVersion;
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
static void FieldsOfVersion3(Codec& c, FieldRef<Codec, core::HistoryEntry> entry) {
  bool has_webhook_id = !entry.own_webhook_id.empty();
  bool has_sent_url = !entry.sent_url.empty();
  bool has_failures = !entry.failures.empty();
  c.KnownFlags("flags", entry.is_signed, entry.origin, has_webhook_id, has_sent_url, has_failures,
               entry.is_sent_as_created, entry.has_final_status);
  if (entry.origin) Fields(c, *entry.origin);
  if (has_webhook_id) c.Bytes(entry.own_webhook_id);
  if (has_sent_url) c.Bytes(entry.sent_url);
  if (!has_failures) return;
  c.List(entry.failures);
  UrlAndErrorFields(c, entry.failures);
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
  if (c.version() >= kEntryVersionWithAttempts) return FieldsOfVersion3(c, entry);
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

std::string EntryPrefix(HistoryNumber bucket) { return ContentPrefix(HistoryTag::kEntry, bucket); }

std::string KeyIndexPrefix(HistoryNumber bucket, std::string_view key) {
  return IndexPrefix(HistoryTag::kKeyIndex, bucket, Crc32c(key));
}

std::string NameIndexPrefix(HistoryNumber bucket, std::string_view task_id) {
  return IndexPrefix(HistoryTag::kNameIndex, bucket, Crc32c(task_id));
}

std::string CopyIndexPrefix(HistoryNumber bucket, std::string_view original_id) {
  return IndexPrefix(HistoryTag::kCopyIndex, bucket, Crc32c(original_id));
}

// A hash is stored with its lowest byte first, so swapping its bytes gives its place in the order.
KeyPosition PositionOfKey(std::string_view key) { return __builtin_bswap32(Crc32c(key)); }

KeyPosition PositionInKeyIndex(std::string_view store_key) {
  const std::size_t at = store_key.size() - kHistoryAddressBytes - sizeof(KeyPosition);
  return __builtin_bswap32(ByteReader(store_key.substr(at)).U32());
}

std::string KeyIndexPrefixAt(HistoryNumber bucket, KeyPosition position) {
  return IndexPrefix(HistoryTag::kKeyIndex, bucket, __builtin_bswap32(position));
}

store::KeyRange WholeKeyIndex(HistoryNumber bucket) {
  return store::PrefixRange(ContentPrefix(HistoryTag::kKeyIndex, bucket));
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
  const std::uint8_t version = VersionOfEntry(entry, kind);
  std::string record = EncodeRecord(entry, kUsualEntryBytes, version);
  if (version < kEntryVersionWithAttempts) ByteWriter(&record).Bytes(request);
  return record;
}

StatusOr<core::HistoryEntry> DecodeHistoryEntry(core::Incarnation queue, std::string_view value) {
  constexpr std::string_view kKind = "history entry";
  ByteReader reader(value);
  SLUICE_ASSIGN_OR_RETURN(const std::uint8_t version,
                          ReadRecordVersion(reader, kKind, kEntryVersionWithAttempts));
  core::HistoryEntry entry{.queue = queue};
  RecordDecoder decoder(reader, version);
  Fields(decoder, entry);
  const std::string_view encoded_body =
      version < kEntryVersionWithAttempts ? reader.Bytes() : std::string_view();
  SLUICE_RETURN_IF_ERROR(decoder.Finish(kKind));
  if (encoded_body.empty()) return entry;
  SLUICE_ASSIGN_OR_RETURN(core::TaskBody body, DecodeBody(entry.sequence, encoded_body));
  entry.body = std::make_shared<const core::TaskBody>(std::move(body));
  return entry;
}

}  // namespace sluice::engine
