// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/history_reads.h"

#include <algorithm>
#include <memory>
#include <set>

#include "engine/ledger/merged_reads.h"
#include "engine/records/task_records.h"
#include "engine/require.h"

namespace sluice::engine {
namespace {

// These limits keep a search from occupying a reader that deliveries need.
constexpr std::size_t kHistoryRowsReadMax = 20'000;
constexpr std::size_t kHistoryBytesReadMax = 4u << 20;
/// Numbers run ahead of the time if very many tasks end in one microsecond, as under virtual time.
constexpr Duration kNumberLeadMax = absl::Milliseconds(100);

void PlanListing(const HistoryBucket& bucket, HistoryRead* read) {
  const HistoryQuery& query = read->query;
  const HistoryNumber oldest = std::max(bucket.first, HistoryNumberAt(query.from));
  HistoryNumber newest = std::min(bucket.last, query.first);
  if (query.before <= bucket.last_time) {
    newest = std::min(newest, HistoryNumberAt(query.before + kNumberLeadMax));
  }
  if (newest < oldest) return;
  const std::string prefix =
      query.key.empty() ? EntryPrefix(bucket.first) : KeyIndexPrefix(bucket.first, query.key);
  read->ranges.push_back(HistoryRange(prefix, read->queues.begin()->first, newest, oldest));
}

/// Where the request of an entry may be: in a bucket of originals, or in one of copies.
std::vector<std::string> RequestKeys(const HistoryRead& read, HistoryAddress address) {
  std::vector<std::string> keys;
  for (const HistoryBucket& bucket : read.request_buckets) {
    if (address.number < bucket.first || address.number > bucket.last) continue;
    keys.push_back(HistoryKey(RequestPrefix(bucket.first), address));
  }
  return keys;
}

class HistoryReader {
 public:
  HistoryReader(const store::Store& store, const Capture& overlay, const HistoryRead& read)
      : store_(store), overlay_(overlay), read_(read), query_(read.query) {}

  HistoryPage Run() && {
    for (const store::KeyRange& range : read_.ranges) {
      if (!MergedScan(store_, overlay_, range, std::bind_front(&HistoryReader::Visit, this))) break;
    }
    for (const store::KeyRange& range : read_.copy_ranges)
      MergedScan(store_, overlay_, range, std::bind_front(&HistoryReader::VisitCopy, this));
    return std::move(page_);
  }

 private:
  bool VisitCopy(std::string_view key, std::string_view value) {
    if (page_.copies.size() == kCopiesFoundMax) return false;
    const auto queue = read_.queues.find(AddressInHistoryKey(key).queue);
    core::TaskCopy copy = Require(DecodeTaskCopy(value), "decoding a copy of a task");
    if (queue != read_.queues.end() && std::ranges::count(query_.task_ids, copy.original_id) > 0)
      page_.copies.push_back({queue->second, std::move(copy.copy_id)});
    return true;
  }

  bool Visit(std::string_view key, std::string_view value) {
    const HistoryAddress address = AddressInHistoryKey(key);
    const auto queue = read_.queues.find(address.queue);
    if (queue == read_.queues.end()) return true;
    if (IsPageFull()) {
      page_.next = address.number;
      return false;
    }
    std::optional<std::string> indexed;
    if (value.empty()) {
      indexed = MergedGet(store_, overlay_, EntryKeyFor(key));
      if (!indexed) return true;  // its bucket has just been removed
      value = *indexed;
    }
    ++rows_read_;
    bytes_read_ += value.size();
    core::HistoryEntry entry =
        Require(DecodeHistoryEntry(address.queue, value), "decoding a history entry");
    if (!Matches(entry)) return true;
    ReadRequestOf(address, &entry);
    page_.rows.push_back({queue->second, address.number, std::move(entry)});
    return true;
  }

  void ReadRequestOf(HistoryAddress address, core::HistoryEntry* entry) {
    for (const std::string& key : RequestKeys(read_, address)) {
      const std::optional<std::string> request = MergedGet(store_, overlay_, key);
      if (!request) continue;
      bytes_read_ += request->size();
      entry->body = std::make_shared<const core::TaskBody>(
          Require(DecodeBody(entry->sequence, *request), "decoding a request of the history"));
    }
  }

  [[nodiscard]] bool IsPageFull() const {
    return query_.task_ids.empty() &&
           (page_.rows.size() >= query_.count_max || rows_read_ >= kHistoryRowsReadMax ||
            bytes_read_ >= kHistoryBytesReadMax);
  }

  bool Matches(const core::HistoryEntry& entry) {
    if (entry.end_time < query_.from || entry.end_time >= query_.before) return false;
    if (query_.end && entry.end != *query_.end) return false;
    if (query_.erasure_filter && !query_.erasure_filter(entry)) return false;
    if (query_.task_ids.empty()) return query_.key.empty() || entry.key() == query_.key;
    return std::ranges::count(query_.task_ids, entry.task_id) > 0 &&
           found_.emplace(entry.queue, entry.task_id).second;
  }

  const store::Store& store_;
  const Capture& overlay_;
  const HistoryRead& read_;
  const HistoryQuery& query_;
  HistoryPage page_;
  std::set<std::pair<core::Incarnation, std::string>> found_;
  std::size_t rows_read_ = 0;
  std::size_t bytes_read_ = 0;
};

}  // namespace

void PlanHistoryRead(std::span<const HistoryBucket> all, HistoryRead* read) {
  std::vector<HistoryBucket> buckets;
  for (const HistoryBucket& bucket : all) {
    (bucket.has_entries() ? buckets : read->request_buckets).push_back(bucket);
  }
  const HistoryQuery& query = read->query;
  for (const HistoryNumber number : query.numbers) {
    const auto bucket = std::ranges::lower_bound(buckets, number, {}, &HistoryBucket::last);
    if (bucket == buckets.end()) continue;
    read->ranges.push_back(
        HistoryRange(EntryPrefix(bucket->first), read->queues.begin()->first, number, number));
  }
  if (!query.numbers.empty()) return;
  for (std::size_t left = buckets.size(); left > 0; --left) {
    const HistoryBucket& bucket = buckets[left - 1];
    if (bucket.last_time < query.from) break;
    if (query.task_ids.empty()) PlanListing(bucket, read);
    for (const std::string& id : query.task_ids) {
      read->ranges.push_back(store::PrefixRange(NameIndexPrefix(bucket.first, id)));
      if (query.finds_copies)
        read->copy_ranges.push_back(store::PrefixRange(CopyIndexPrefix(bucket.first, id)));
    }
  }
}

void CaptureHistory(const Overlay& overlay, const HistoryRead& read, Capture* out) {
  for (const store::KeyRange& range : read.ranges) overlay.CaptureRange(range, out);
  Capture related;
  const auto capture = [&](const std::string& key) {
    if (const auto* value = overlay.Find(key)) related.emplace(key, *value);
  };
  for (const auto& [key, value] : *out) {
    if (!value) continue;
    if (value->empty()) capture(EntryKeyFor(key));
    std::ranges::for_each(RequestKeys(read, AddressInHistoryKey(key)), capture);
  }
  out->merge(related);
  for (const store::KeyRange& range : read.copy_ranges) overlay.CaptureRange(range, out);
}

HistoryPage RunHistoryRead(const store::Store& store, const Capture& overlay,
                           const HistoryRead& read) {
  return HistoryReader(store, overlay, read).Run();
}

}  // namespace sluice::engine
