// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the store as if it already had the changes in a Capture, which is a copy of a part of the
// overlay (overlay.h). These reads wait for the disk.
//
// Threading: any thread.
// Failure: a store that cannot be read ends the process.

#include <optional>
#include <string>

#include "engine/ledger/overlay.h"
#include "store/store.h"

namespace sluice::engine {

/// Visits rows in key order until the visitor returns false. Returns true if the range was read to
/// its end.
bool MergedScan(const store::Store& store, const Capture& overlay, store::KeyRange range,
                const store::RowVisitor& visit);

std::optional<std::string> MergedGet(const store::Store& store, const Capture& overlay,
                                     std::string_view key);

}  // namespace sluice::engine
