// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/recent_keys.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <string_view>
#include <utility>

#include "engine/ledger/key_reads.h"
#include "engine/ledger/merged_reads.h"
#include "engine/records/history_records.h"
#include "engine/require.h"

namespace sluice::engine {
namespace {

// Work is counted in steps from one row to the next, so that a page takes some tens of milliseconds
// at most. Deliveries need the same reader threads.
constexpr std::size_t kSeekWork = 16;
constexpr std::size_t kLookupWork = 8;
constexpr std::size_t kEntryBytesPerWork = 1024;
constexpr std::size_t kKeyPageWorkMax = 30'000;
/// The search for the last success of a key gives up after about 20,000 tasks that did not succeed.
constexpr std::size_t kOneKeyWorkMax = 20'000 * kLookupWork;
/// After this many rows of other queues, a seek is probably faster than further steps.
constexpr std::size_t kForeignRowsMax = 64;
/// A listing reads at least this many entries at each position, in case they have different keys.
/// Among a million keys, about a hundred pairs share a position. A quiet key that shares it with a
/// busy one is missing from the list, but is still found by its name.
constexpr std::size_t kEntriesPerPositionMin = 4;

constexpr std::uint64_t kAfterAllKeys = std::uint64_t{std::numeric_limits<KeyPosition>::max()} + 1;

/// How far a listing has come in the index of one bucket.
struct KeyIndexCursor {
  HistoryNumber bucket = 0;
  std::uint64_t position = 0;  // the queue has no unread key before this position
  bool is_at_key = false;      // whether the queue is known to have a key at `position`
};

class RecentKeyReader {
 public:
  RecentKeyReader(const store::Store& store, const Capture& overlay, const RecentKeyRead& read)
      : store_(store), overlay_(overlay), read_(read) {}

  RecentKeyPage FindOne() && {
    AddKeysAt(PositionOfKey(read_.key), read_.buckets);
    if (page_.keys.empty()) AddKey(read_.key, std::nullopt);
    return std::move(page_);
  }

  /// Merges the indexes of all buckets, in the order of their positions.
  RecentKeyPage List() && {
    std::vector<KeyIndexCursor> cursors;
    cursors.reserve(read_.buckets.size());
    for (const HistoryNumber bucket : read_.buckets) cursors.push_back({bucket, read_.first});
    while (!cursors.empty()) {
      // Among cursors at the same position, those that have yet to look come first.
      KeyIndexCursor& lowest = *std::ranges::min_element(
          cursors, {}, [](const auto& each) { return std::pair(each.position, each.is_at_key); });
      if (lowest.position == kAfterAllKeys) break;
      const auto position = static_cast<KeyPosition>(lowest.position);
      const bool is_full = lowest.is_at_key && page_.keys.size() >= read_.count_max;
      if (position > read_.first && (is_full || work_ >= kKeyPageWorkMax)) {
        page_.next = position;
        break;
      }
      if (lowest.is_at_key) {
        AddKeysAt(position, LeavePosition(position, &cursors));
      } else {
        Advance(&lowest);
      }
    }
    return std::move(page_);
  }

 private:
  /// Moves the cursors past `position`, and returns the buckets of those that were at it.
  static std::vector<HistoryNumber> LeavePosition(KeyPosition position,
                                                  std::vector<KeyIndexCursor>* cursors) {
    std::vector<HistoryNumber> buckets;
    for (KeyIndexCursor& cursor : *cursors) {
      if (cursor.position != position) continue;
      buckets.push_back(cursor.bucket);
      cursor = {cursor.bucket, cursor.position + 1};
    }
    return buckets;
  }

  /// Moves the cursor to the next key of the queue, or at least past some keys of other queues.
  void Advance(KeyIndexCursor* cursor) {
    const store::KeyRange rest{
        RowsAt(cursor->bucket, static_cast<KeyPosition>(cursor->position)).from,
        WholeKeyIndex(cursor->bucket).to};
    std::size_t rows = 0;
    const bool is_at_end =
        MergedScan(store_, overlay_, rest, [&](std::string_view key, std::string_view) {
          // The rows at one position are sorted by queue.
          const core::Incarnation queue = AddressInHistoryKey(key).queue;
          cursor->position = std::uint64_t{PositionInKeyIndex(key)} + (queue > read_.queue ? 1 : 0);
          cursor->is_at_key = queue == read_.queue;
          return !cursor->is_at_key && ++rows < kForeignRowsMax;
        });
    if (is_at_end) cursor->position = kAfterAllKeys;
    work_ += kSeekWork + rows;
  }

  /// Reads the entries at `position`, newest first, until it has found a success.
  void AddKeysAt(KeyPosition position, const std::vector<HistoryNumber>& buckets) {
    const std::size_t work_max = work_ + kOneKeyWorkMax;
    std::size_t entry_count = 0;
    std::map<std::string, Time> successes;
    const auto visit = [&](std::string_view index_key, std::string_view) {
      if (const std::optional<core::HistoryEntry> entry = ReadEntry(index_key)) {
        if (entry->end_time < read_.since) return false;
        if (entry->end == core::TaskEnd::kDone && (read_.key.empty() || entry->key() == read_.key))
          successes.try_emplace(entry->key(), entry->end_time);
      }
      return work_ < work_max && (++entry_count < kEntriesPerPositionMin || successes.empty());
    };
    for (const HistoryNumber bucket : buckets) {
      work_ += kSeekWork;
      if (!MergedScan(store_, overlay_, RowsAt(bucket, position), visit)) break;
    }
    for (const auto& [key, time] : successes) AddKey(key, time);
  }

  /// Returns nothing if the entry's bucket has just been removed.
  std::optional<core::HistoryEntry> ReadEntry(std::string_view index_key) {
    work_ += kLookupWork;
    const std::optional<std::string> value = MergedGet(store_, overlay_, EntryKeyFor(index_key));
    if (!value) return std::nullopt;
    work_ += value->size() / kEntryBytesPerWork;
    return Require(DecodeHistoryEntry(read_.queue, *value), "decoding a history entry");
  }

  void AddKey(const std::string& key, std::optional<Time> last_success) {
    work_ += 2 * kLookupWork;
    page_.keys.push_back({key, last_success, ReadStoredKey(store_, overlay_, read_.queue, key)});
  }

  [[nodiscard]] store::KeyRange RowsAt(HistoryNumber bucket, KeyPosition position) const {
    return HistoryRange(KeyIndexPrefixAt(bucket, position), read_.queue, kHistoryNumberMax, 0);
  }

  const store::Store& store_;
  const Capture& overlay_;
  const RecentKeyRead& read_;
  RecentKeyPage page_;
  std::size_t work_ = 0;
};

}  // namespace

void CaptureRecentKeys(const Overlay& overlay, const RecentKeyRead& read, Capture* out) {
  for (const HistoryNumber bucket : read.buckets) {
    overlay.CaptureRange(WholeKeyIndex(bucket), out);
    overlay.CaptureRange(HistoryRange(EntryPrefix(bucket), read.queue, kHistoryNumberMax, 0), out);
  }
  CaptureKeys(overlay, {read.queue, {.key = read.key}}, out);
}

RecentKeyPage RunRecentKeyRead(const store::Store& store, const Capture& overlay,
                               const RecentKeyRead& read) {
  RecentKeyReader reader(store, overlay, read);
  return read.key.empty() ? std::move(reader).List() : std::move(reader).FindOne();
}

}  // namespace sluice::engine
