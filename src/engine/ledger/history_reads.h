// SPDX-License-Identifier: Apache-2.0
#pragma once

// Searches the history of finished tasks. The lane plans a read, and a thread of the reader pool
// runs it (reads.h).
//
// Failure: a store that cannot be read ends the process.

#include <map>
#include <span>
#include <vector>

#include "engine/ledger/overlay.h"
#include "engine/records/history_records.h"
#include "store/store.h"

namespace sluice::engine {

struct HistoryRead {
  HistoryQuery query;
  std::map<core::Incarnation, QueueName> queues;
  /// The ranges of entries, or of an index, to scan. They are in the order of the result.
  std::vector<store::KeyRange> ranges;
  std::vector<store::KeyRange> copy_ranges;
  std::vector<HistoryBucket> request_buckets;
};

/// Works out which key ranges and buckets the query has to search, and stores them in `read`. A
/// bucket is a group of consecutive entries (see task_history.h).
/// Requires: `read` has at least one queue.
void PlanHistoryRead(std::span<const HistoryBucket> all, HistoryRead* read);

void CaptureHistory(const Overlay& overlay, const HistoryRead& read, Capture* out);

HistoryPage RunHistoryRead(const store::Store& store, const Capture& overlay,
                           const HistoryRead& read);

}  // namespace sluice::engine
