// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/task_history.h"

#include <algorithm>

#include "engine/ledger/scan_family.h"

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
                   last_number_ = bucket.last;
                   return {};
                 });
}

void TaskHistory::Append(std::span<const core::HistoryEntry> entries) {
  if (entries.empty()) return;
  for (const core::HistoryEntry& entry : entries) {
    HistoryBucket& bucket = BucketForNext(entry.end_time);
    const auto put = [&](std::string prefix, std::string value) {
      std::string key = HistoryKey(std::move(prefix), {entry.queue, bucket.last});
      bucket.bytes += key.size() + value.size();
      bytes_ += key.size() + value.size();
      overlay_.Put(std::move(key), std::move(value));
    };
    put(EntryPrefix(bucket.first), EncodeHistoryEntry(entry));
    if (entry.end == core::TaskEnd::kPurged) continue;
    put(KeyIndexPrefix(bucket.first, entry.key()), {});
    put(NameIndexPrefix(bucket.first, entry.task_id), {});
  }
  SaveNewestBucket();
}

HistoryBucket& TaskHistory::BucketForNext(Time end_time) {
  last_number_ = std::max(last_number_ + 1, HistoryNumberAt(end_time));
  if (buckets_.empty() || buckets_.back().bytes >= bytes_max_ / kBucketsPerLimit ||
      end_time - buckets_.back().first_time >= retention_ / kBucketsPerLimit) {
    if (!buckets_.empty()) SaveNewestBucket();
    buckets_.push_back({.first = last_number_, .first_time = end_time});
  }
  HistoryBucket& bucket = buckets_.back();
  bucket.last = last_number_;
  bucket.last_time = end_time;
  return bucket;
}

void TaskHistory::SaveNewestBucket() {
  overlay_.Put(BucketKey(buckets_.back().first), EncodeBucket(buckets_.back()));
}

void TaskHistory::EraseQueue(core::Incarnation queue) {
  for (const HistoryBucket& bucket : buckets_) {
    overlay_.DeleteRange(HistoryRange(EntryPrefix(bucket.first), queue, bucket.last, bucket.first));
  }
}

void TaskHistory::Trim(Time now) {
  while (bytes_ > bytes_max_ || NextExpiry() <= now) RemoveOldestBucket();
}

std::uint64_t TaskHistory::FreeSpace(std::uint64_t bytes) {
  const std::uint64_t before = bytes_;
  while (bytes_ > kNegligibleHistoryBytes && before - bytes_ < bytes) RemoveOldestBucket();
  return before - bytes_;
}

void TaskHistory::RemoveOldestBucket() {
  const HistoryBucket& bucket = buckets_.front();
  overlay_.Delete(BucketKey(bucket.first));
  overlay_.DeleteRange(BucketContent(bucket.first));
  bytes_ -= bucket.bytes;
  buckets_.erase(buckets_.begin());
}

std::optional<Time> TaskHistory::KeptSince(Time now) const {
  if (buckets_.empty()) return std::nullopt;
  return std::max(buckets_.front().first_time, now - retention_);
}

}  // namespace sluice::engine
