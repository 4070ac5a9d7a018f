// SPDX-License-Identifier: Apache-2.0
#pragma once

// A search in the history of finished tasks, and its result.
//
// Threading: these are plain values, which any thread may use.

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "core/tasks/lifecycle/history_entry.h"

namespace sluice::engine {

/// Identifies an entry of the history. Later entries have higher numbers.
using HistoryNumber = std::uint64_t;
inline constexpr HistoryNumber kHistoryNumberMax = std::numeric_limits<HistoryNumber>::max();

/// The history has an index that finds entries by their task's key, and is sorted by a hash of that
/// key. This is a key's position in the index. Different keys can have the same position.
using KeyPosition = std::uint32_t;

struct HistoryQuery {
  /// The queues to search. Only a search by task id may name several. Queues that do not exist are
  /// skipped, as long as one of the queues exists.
  std::vector<QueueName> queues;

  // At most one of the next three fields is set. If none is, the query lists all entries, newest
  // first.
  std::vector<std::string> task_ids;   // finds the latest entry of each task in each queue
  std::vector<HistoryNumber> numbers;  // finds exactly these entries, in this order
  std::string key;                     // lists the entries of this key

  std::optional<core::TaskEnd> end;
  Time from = absl::InfinitePast();
  Time before = absl::InfiniteFuture();

  // These two fields select one page of a listing, which begins at the entry `first`.
  HistoryNumber first = kHistoryNumberMax;
  std::size_t count_max = std::numeric_limits<std::size_t>::max();

  /// Whether to also find the copies of the tasks in `task_ids`. Replays and redrives create such
  /// copies.
  bool finds_copies = false;
  /// Whether to erase the returned entries, together with the HTTP requests that the history has
  /// kept for them.
  bool erases = false;
  /// Whether to update dead letters from the returned entries. If an entry is a copy of a dead
  /// letter, that dead letter records how the copy ended (core::TaskMachine::NoteEarlierCopy).
  bool notes_copies = false;
  /// If this is set, a listing has only the entries that it accepts, including those that are past
  /// the retention but still stored. It runs on another thread, and sees no request.
  std::function<bool(const core::HistoryEntry&)> erasure_filter = nullptr;
};

struct HistoryRow {
  QueueName queue;
  HistoryNumber number = 0;
  core::HistoryEntry entry;
};

inline constexpr std::size_t kCopiesFoundMax = 100;

struct HistoryPage {
  std::vector<HistoryRow> rows;
  std::vector<TaskName> copies;  // the latest first, and at most kCopiesFoundMax
  /// The entry at which the next page begins, or zero after the last page. The work for one page is
  /// bounded, so a page may be empty without being the last one.
  HistoryNumber next = 0;
  bool is_enabled = false;
  /// No queue has entries older than this time. It is unset if the history is empty.
  std::optional<Time> kept_since;
};

}  // namespace sluice::engine
