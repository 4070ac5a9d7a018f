// SPDX-License-Identifier: Apache-2.0
#pragma once

// The keys and records of the task history, byte for byte as docs/format/history.md describes them.
//
// Threading: any thread may call these pure functions.
// Failure: decoders return the errors that task_records.h describes.

#include <string>
#include <string_view>

#include "engine/history_query.h"
#include "sluice/status.h"
#include "store/keys.h"

namespace sluice::engine {

/// The history is grouped into buckets, so that a single range deletion can remove many entries. A
/// bucket covers consecutive entries of all queues. It holds either these entries with their
/// indexes, or the HTTP requests of their tasks.
struct HistoryBucket {
  enum class Kind : std::uint8_t {
    kCombined,  // entries that contain their requests
    kEntries,
    kRequests,
    kRequestsOfCopies,
  };
  HistoryNumber first = 0;  // identifies the bucket, together with `kind`
  HistoryNumber last = 0;
  Time first_time;
  Time last_time;
  std::uint64_t bytes = 0;
  Kind kind = Kind::kCombined;

  [[nodiscard]] bool has_entries() const {
    return kind == Kind::kCombined || kind == Kind::kEntries;
  }
};

/// Returns a lower bound for the numbers of all entries whose tasks end at `time` or later.
[[nodiscard]] HistoryNumber HistoryNumberAt(Time time);

[[nodiscard]] std::string BucketKey(const HistoryBucket& bucket);
[[nodiscard]] store::KeyRange AllBucketKeys();
[[nodiscard]] store::KeyRange BucketContent(const HistoryBucket& bucket);

// Each key of a bucket's content is one of these prefixes, followed by the address of an entry. The
// indexes contain only hashes, so a reader must compare the key or id in the entry itself.
[[nodiscard]] std::string EntryPrefix(HistoryNumber bucket);
[[nodiscard]] std::string RequestPrefix(HistoryNumber bucket);
[[nodiscard]] std::string KeyIndexPrefix(HistoryNumber bucket, std::string_view key);
[[nodiscard]] std::string NameIndexPrefix(HistoryNumber bucket, std::string_view task_id);
[[nodiscard]] std::string CopyIndexPrefix(HistoryNumber bucket, std::string_view original_id);

// These four functions let a reader walk through all keys in the index of a bucket.
[[nodiscard]] KeyPosition PositionOfKey(std::string_view key);
[[nodiscard]] KeyPosition PositionInKeyIndex(std::string_view store_key);
[[nodiscard]] std::string KeyIndexPrefixAt(HistoryNumber bucket, KeyPosition position);
[[nodiscard]] store::KeyRange WholeKeyIndex(HistoryNumber bucket);

/// The part of a store key that identifies an entry. Within a queue, the newest entry sorts first.
struct HistoryAddress {
  core::Incarnation queue = 0;
  HistoryNumber number = 0;
};
[[nodiscard]] std::string HistoryKey(std::string prefix, HistoryAddress address);
[[nodiscard]] store::KeyRange HistoryRange(const std::string& prefix, core::Incarnation queue,
                                           HistoryNumber newest, HistoryNumber oldest);
// The next two functions accept any key in the content of a bucket of entries, including index
// keys.
[[nodiscard]] HistoryAddress AddressInHistoryKey(std::string_view key);
[[nodiscard]] std::string EntryKeyFor(std::string_view key);

[[nodiscard]] std::string EncodeBucket(const HistoryBucket& bucket);
[[nodiscard]] StatusOr<HistoryBucket> DecodeBucket(std::string_view value);

/// Encodes only `original_id` and `copy_id`.
[[nodiscard]] std::string EncodeTaskCopy(const core::TaskCopy& copy);
[[nodiscard]] StatusOr<core::TaskCopy> DecodeTaskCopy(std::string_view value);

/// For a combined bucket, `request` is the task's record from EncodeBody. Otherwise it is empty.
[[nodiscard]] std::string EncodeHistoryEntry(const core::HistoryEntry& entry,
                                             HistoryBucket::Kind kind, std::string_view request);
[[nodiscard]] StatusOr<core::HistoryEntry> DecodeHistoryEntry(core::Incarnation queue,
                                                              std::string_view value);

}  // namespace sluice::engine
