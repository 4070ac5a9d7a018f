// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads a page of a queue's keys, on a thread of the reader pool (reads.h).
//
// Failure: a store that cannot be read ends the process.

#include <optional>
#include <string_view>
#include <vector>

#include "core/tasks/flows/key_status.h"
#include "engine/ledger/overlay.h"
#include "store/store.h"

namespace sluice::engine {

struct FlowRead {
  core::Incarnation queue = 0;
  core::KeySelection selection;
};

void CaptureKeys(const Overlay& overlay, const FlowRead& read, Capture* out);

/// Returns the records of one key, or nothing if it has none.
std::optional<core::StoredKey> ReadStoredKey(const store::Store& store, const Capture& overlay,
                                             core::Incarnation queue, std::string_view key);

/// Adds one page of keys to `keys`. Returns true if no further keys follow.
bool RunFlowRead(const store::Store& store, const Capture& overlay, const FlowRead& read,
                 std::vector<core::StoredKey>* keys);

}  // namespace sluice::engine
