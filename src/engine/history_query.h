// SPDX-License-Identifier: Apache-2.0
#pragma once

// A search in the history of finished tasks, and its result.
//
// Plain values; any thread.

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "core/tasks/lifecycle/history_entry.h"

namespace sluice::engine {

/// Identifies an entry. Later entries have higher numbers.
using HistoryNumber = std::uint64_t;
inline constexpr HistoryNumber kHistoryNumberMax = std::numeric_limits<HistoryNumber>::max();

struct HistoryQuery {
  /// Only a search by task id can have several queues. It skips those that do not exist.
  std::vector<QueueName> queues;

  // At most one of these three is set. Without any, the result is a listing, newest first.
  std::vector<std::string> task_ids;   // the latest entry of each task in each queue
  std::vector<HistoryNumber> numbers;  // these entries, in this order
  std::string key;                     // a listing of this key

  std::optional<core::TaskEnd> end;
  Time from = absl::InfinitePast();
  Time before = absl::InfiniteFuture();

  // The page of a listing.
  HistoryNumber first = kHistoryNumberMax;
  std::size_t count_max = std::numeric_limits<std::size_t>::max();

  bool finds_copies = false;  // of `task_ids`
  bool erases = false;        // removes the entries that it returns, with their requests
  bool notes_copies = false;  // passes them to core::TaskMachine::NoteEarlierCopy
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
  /// The first entry that was not read, or zero. The work for a page is bounded, so a page may be
  /// empty without being the last one.
  HistoryNumber next = 0;
  bool is_enabled = false;
  std::optional<Time> kept_since;  // no queue has older entries; unset if there are none
};

}  // namespace sluice::engine
