// SPDX-License-Identifier: Apache-2.0
#pragma once

// The keys and records of the history, byte for byte as docs/format/history.md describes them.
//
// Pure functions; any thread. Failure: as in task_records.h.

#include <string>
#include <string_view>

#include "engine/history_query.h"
#include "sluice/status.h"
#include "store/keys.h"

namespace sluice::engine {

/// Consecutive entries of all queues with their indexes, or the requests of such entries. One range
/// deletion removes them.
struct HistoryBucket {
  enum class Kind : std::uint8_t {
    kCombined,  // entries that contain their requests
    kEntries,
    kRequests,
    kRequestsOfCopies,
  };
  HistoryNumber first = 0;  // with the kind, it identifies the bucket
  HistoryNumber last = 0;
  Time first_time;
  Time last_time;
  std::uint64_t bytes = 0;
  Kind kind = Kind::kCombined;

  [[nodiscard]] bool has_entries() const {
    return kind == Kind::kCombined || kind == Kind::kEntries;
  }
};

/// No entry that ends at `time` or later has a lower number.
[[nodiscard]] HistoryNumber HistoryNumberAt(Time time);

[[nodiscard]] std::string BucketKey(const HistoryBucket& bucket);
[[nodiscard]] store::KeyRange AllBucketKeys();
[[nodiscard]] store::KeyRange BucketContent(const HistoryBucket& bucket);

// Each key of a bucket's content is one of these prefixes, followed by the address of an entry.
// The indexes contain hashes, so a reader has to compare the entry's own text.
[[nodiscard]] std::string EntryPrefix(HistoryNumber bucket);
[[nodiscard]] std::string RequestPrefix(HistoryNumber bucket);
[[nodiscard]] std::string KeyIndexPrefix(HistoryNumber bucket, std::string_view key);
[[nodiscard]] std::string NameIndexPrefix(HistoryNumber bucket, std::string_view task_id);
[[nodiscard]] std::string CopyIndexPrefix(HistoryNumber bucket, std::string_view original_id);

/// Within a queue, the newest entry sorts first.
struct HistoryAddress {
  core::Incarnation queue = 0;
  HistoryNumber number = 0;
};
[[nodiscard]] std::string HistoryKey(std::string prefix, HistoryAddress address);
[[nodiscard]] store::KeyRange HistoryRange(const std::string& prefix, core::Incarnation queue,
                                           HistoryNumber newest, HistoryNumber oldest);
// These two take any key of a bucket with entries.
[[nodiscard]] HistoryAddress AddressInHistoryKey(std::string_view key);
[[nodiscard]] std::string EntryKeyFor(std::string_view key);

[[nodiscard]] std::string EncodeBucket(const HistoryBucket& bucket);
[[nodiscard]] StatusOr<HistoryBucket> DecodeBucket(std::string_view value);

/// Only the two ids are stored.
[[nodiscard]] std::string EncodeTaskCopy(const core::TaskCopy& copy);
[[nodiscard]] StatusOr<core::TaskCopy> DecodeTaskCopy(std::string_view value);

/// `request` is the task's record (EncodeBody) in a combined bucket, and otherwise empty.
[[nodiscard]] std::string EncodeHistoryEntry(const core::HistoryEntry& entry,
                                             HistoryBucket::Kind kind, std::string_view request);
[[nodiscard]] StatusOr<core::HistoryEntry> DecodeHistoryEntry(core::Incarnation queue,
                                                              std::string_view value);

}  // namespace sluice::engine
