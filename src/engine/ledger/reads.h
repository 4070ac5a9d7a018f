// SPDX-License-Identifier: Apache-2.0
#pragma once

// The reads from disk that a lane hands to the reader pool, and their results. The pool's threads
// wait for the disk, so that the lane never has to.
//
// A scan sees the store as it is when the scan runs, plus the changes that the overlay had when the
// scan was requested. The core merges later changes itself (core/tasks/effects.h).
//
// Threading: RunRead runs on a thread of the reader pool, and uses only the store and the log.
// Failure: a store that cannot be read ends the process.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/tasks/effects.h"
#include "core/tasks/machine.h"
#include "engine/ledger/history_reads.h"
#include "engine/ledger/key_reads.h"
#include "engine/ledger/message_reads.h"
#include "engine/ledger/overlay.h"
#include "engine/ledger/recent_keys.h"
#include "log/log.h"
#include "store/store.h"

namespace sluice::engine {

/// Reads a page of tasks.
struct ListRead {
  core::TaskMachine::Listing listing;
  core::Sequence after = 0;
  std::size_t count_max = 0;
};

/// Brings records into the store's cache by reading them, after a command did not find them in
/// memory.
struct WarmRead {
  std::vector<std::string> keys;
};

struct ReadRequest {
  std::uint64_t id = 0;  // chosen by the lane
  std::variant<WarmRead, ListRead, FlowRead, RecentKeyRead, HistoryRead, core::LoadWindow,
               core::LoadTurns, core::LoadTasks, core::FindOldest, core::FindPurged,
               core::FindTombstones, MessageRead>
      what;
  Capture overlay;
};

struct ReadResult {
  std::uint64_t id = 0;
  bool is_complete = true;                  // the range was read to its end
  std::vector<core::ScheduleKey> schedule;  // LoadWindow
  std::vector<core::Turn> turns;            // LoadTurns
  std::vector<core::StoredKey> keys;        // FlowRead
  /// The tasks that a ListRead or LoadTasks has read. LoadTasks may return only some of its tasks.
  std::vector<core::Task> tasks;
  std::optional<core::TaskMachine::Oldest> oldest;
  std::vector<core::Sequence> sequences;  // FindPurged
  std::vector<core::TaskMachine::Tombstone> tombstones;
  RecentKeyPage recent_keys;  // RecentKeyRead
  HistoryPage history;        // HistoryRead
  MessagesFound messages;     // MessageRead
};

/// A page ends after this many bytes, so that pages of large tasks stay bounded.
inline constexpr std::size_t kListBytesMax = 8u << 20;

/// Copies the overlay's changes into the request, for the ranges that the request will read.
void CaptureFor(const Overlay& overlay, ReadRequest* request);

ReadResult RunRead(const store::Store& store, const log::Log& log, const ReadRequest& request);

}  // namespace sluice::engine
