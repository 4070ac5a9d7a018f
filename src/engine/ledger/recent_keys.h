// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the keys of a queue that have a successful delivery in the history. It walks through the
// history's index of keys, because a healthy key has no record of its own. Otherwise a million keys
// that are each used once would fill the store. It runs on a thread of the reader pool (reads.h).
//
// Failure: a store that cannot be read ends the process.

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/tasks/flows/key_status.h"
#include "engine/history_query.h"
#include "engine/ledger/overlay.h"
#include "store/store.h"

namespace sluice::engine {

struct RecentKeyRead {
  core::Incarnation queue = 0;
  /// If this is not empty, the result has exactly this key, whether or not it has had a success.
  std::string key;
  KeyPosition first = 0;
  /// The most keys on a page. A page may exceed this, because keys with the same KeyPosition always
  /// stay together.
  std::size_t count_max = 1;
  Time since;                          // older entries are past the retention
  std::vector<HistoryNumber> buckets;  // the buckets of entries, newest first
};

struct RecentKeyPage {
  std::vector<core::RecentKey> keys;
  /// Where the next page begins. The work for one page is bounded, so a page may be empty without
  /// being the last one.
  std::optional<KeyPosition> next;
};

void CaptureRecentKeys(const Overlay& overlay, const RecentKeyRead& read, Capture* out);

RecentKeyPage RunRecentKeyRead(const store::Store& store, const Capture& overlay,
                               const RecentKeyRead& read);

}  // namespace sluice::engine
