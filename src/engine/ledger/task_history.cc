// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/task_history.h"

#include <algorithm>

#include "engine/ledger/scan_family.h"
#include "engine/records/task_records.h"

namespace sluice::engine {
namespace {

/// A bucket spans this fraction of the age and the size. A search makes one seek in each bucket.
constexpr int kBucketsPerLimit = 16;
/// Removing a history of this size would not help a full disk.
constexpr std::uint64_t kNegligibleHistoryBytes = 1u << 20;

}  // namespace

Status TaskHistory::Recover(const store::Store& store) {
  return ScanAll(store, AllBucketKeys(),
                 [this](std::string_view, std::string_view value) -> Status {
                   SLUICE_ASSIGN_OR_RETURN(const HistoryBucket bucket, DecodeBucket(value));
                   buckets_.push_back(bucket);
                   bytes_ += bucket.bytes;
                   last_number_ = std::max(last_number_, bucket.last);
                   return {};
                 });
}

void TaskHistory::Append(std::span<const core::HistoryEntry> entries) {
  for (const core::HistoryEntry& entry : entries) {
    last_number_ = std::max(last_number_ + 1, HistoryNumberAt(entry.end_time));
    AppendEntry(entry);
    if (entry.body == nullptr) continue;
    HistoryBucket& bucket =
        BucketFor(entry.is_copy() ? Kind::kRequestsOfCopies : Kind::kRequests, entry.end_time);
    Put(bucket, RequestPrefix(bucket.first), entry.queue, EncodeBody(*entry.body));
    overlay_.Put(BucketKey(bucket), EncodeBucket(bucket));
  }
}

void TaskHistory::Append(std::span<const core::TaskCopy> copies) {
  for (const core::TaskCopy& copy : copies) {
    last_number_ = std::max(last_number_ + 1, HistoryNumberAt(copy.time));
    HistoryBucket& bucket = BucketFor(Kind::kEntries, copy.time);
    Put(bucket, CopyIndexPrefix(bucket.first, copy.original_id), copy.queue, EncodeTaskCopy(copy));
    overlay_.Put(BucketKey(bucket), EncodeBucket(bucket));
  }
}

void TaskHistory::Erase(const HistoryRow& row) {
  const core::HistoryEntry& entry = row.entry;
  const auto erase = [&](std::string prefix) {
    overlay_.Delete(HistoryKey(std::move(prefix), {entry.queue, row.number}));
  };
  for (const HistoryBucket& bucket : buckets_) {
    if (row.number < bucket.first || row.number > bucket.last) continue;
    if (!bucket.has_entries()) {
      erase(RequestPrefix(bucket.first));
      continue;
    }
    erase(EntryPrefix(bucket.first));
    erase(KeyIndexPrefix(bucket.first, entry.key()));
    erase(NameIndexPrefix(bucket.first, entry.task_id));
  }
}

void TaskHistory::AppendEntry(const core::HistoryEntry& entry) {
  HistoryBucket& bucket = BucketFor(Kind::kEntries, entry.end_time);
  Put(bucket, EntryPrefix(bucket.first), entry.queue,
      EncodeHistoryEntry(entry, Kind::kEntries, {}));
  if (entry.end != core::TaskEnd::kPurged) {
    Put(bucket, KeyIndexPrefix(bucket.first, entry.key()), entry.queue, {});
    Put(bucket, NameIndexPrefix(bucket.first, entry.task_id), entry.queue, {});
  }
  overlay_.Put(BucketKey(bucket), EncodeBucket(bucket));
}

HistoryBucket& TaskHistory::BucketFor(Kind kind, Time end_time) {
  const HistoryBucket fresh{.first = last_number_, .first_time = end_time, .kind = kind};
  // Buckets with entries never overlap, whatever their kinds.
  // A bucket of requests ends with the bucket of its entries, so that they can be removed together.
  const auto newest = std::find_if(buckets_.rbegin(), buckets_.rend(), [&](const auto& each) {
    return each.has_entries() || each.kind == kind;
  });
  const bool has_room = newest != buckets_.rend() && newest->kind == kind &&
                        newest->bytes < bytes_max_ / kBucketsPerLimit &&
                        end_time - newest->first_time < retention_ / kBucketsPerLimit;
  HistoryBucket& bucket = has_room ? *newest : buckets_.emplace_back(fresh);
  bucket.last = last_number_;
  bucket.last_time = end_time;
  return bucket;
}

void TaskHistory::Put(HistoryBucket& bucket, std::string prefix, core::Incarnation queue,
                      std::string value) {
  std::string key = HistoryKey(std::move(prefix), {queue, bucket.last});
  bucket.bytes += key.size() + value.size();
  bytes_ += key.size() + value.size();
  overlay_.Put(std::move(key), std::move(value));
}

void TaskHistory::EraseQueue(core::Incarnation queue) {
  for (const HistoryBucket& bucket : buckets_) {
    const std::string prefix =
        bucket.has_entries() ? EntryPrefix(bucket.first) : RequestPrefix(bucket.first);
    overlay_.DeleteRange(HistoryRange(prefix, queue, bucket.last, bucket.first));
  }
}

void TaskHistory::Trim(Time now) {
  while (NextExpiry() <= now) {
    Remove(std::ranges::min_element(buckets_, {}, &HistoryBucket::last_time));
  }
  while (bytes_ > bytes_max_) Remove(LeastNeeded());
}

std::uint64_t TaskHistory::FreeSpace(std::uint64_t bytes) {
  const std::uint64_t before = bytes_;
  while (bytes_ > kNegligibleHistoryBytes && before - bytes_ < bytes) Remove(LeastNeeded());
  return before - bytes_;
}

TaskHistory::Buckets::iterator TaskHistory::LeastNeeded() {
  const auto oldest = [this](Kind kind) {
    return std::ranges::find(buckets_, kind, &HistoryBucket::kind);
  };
  if (const auto copies = oldest(Kind::kRequestsOfCopies); copies != buckets_.end()) return copies;
  const auto requests = oldest(Kind::kRequests);
  if (requests == buckets_.end()) return buckets_.begin();
  // Entries displace requests only up to half of the size, or a busy server could replay nothing.
  std::uint64_t entry_bytes = 0;
  for (const HistoryBucket& bucket : buckets_) {
    if (bucket.has_entries()) entry_bytes += bucket.bytes;
  }
  if (entry_bytes <= bytes_max_ / 2) return requests;
  const auto entries = std::ranges::find_if(buckets_, &HistoryBucket::has_entries);
  return requests->first <= entries->last ? requests : entries;
}

void TaskHistory::Remove(Buckets::iterator bucket) {
  overlay_.Delete(BucketKey(*bucket));
  overlay_.DeleteRange(BucketContent(*bucket));
  bytes_ -= bucket->bytes;
  buckets_.erase(bucket);
}

std::optional<std::string> TaskHistory::KeyOfEntry(HistoryAddress address) const {
  for (const HistoryBucket& bucket : buckets_) {
    if (bucket.has_entries() && bucket.first <= address.number && address.number <= bucket.last)
      return HistoryKey(EntryPrefix(bucket.first), address);
  }
  return std::nullopt;
}

Time TaskHistory::NextExpiry() const {
  Time oldest = absl::InfiniteFuture();
  for (auto at = buckets_.begin(); at != buckets_.end() && at->first_time < oldest; ++at) {
    oldest = std::min(oldest, at->last_time);
  }
  return oldest + retention_;
}

std::optional<Time> TaskHistory::KeptSince(Time now) const {
  const auto oldest = std::ranges::find_if(buckets_, &HistoryBucket::has_entries);
  if (oldest == buckets_.end()) return std::nullopt;
  return std::max(oldest->first_time, now - retention_);
}

}  // namespace sluice::engine
