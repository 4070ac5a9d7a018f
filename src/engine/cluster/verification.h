// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads all the data of a node, so that every checksum is tested.
//
// Threading: any thread; it blocks. Failure: DATA_LOSS for damage; UNAVAILABLE once `is_cancelled`.

#include <atomic>

#include "log/log.h"
#include "store/store.h"

namespace sluice::engine {

/// Reads each record and, unless `log` is null, the messages to which it refers.
Status VerifyData(const store::Store& store, const log::Log* log,
                  const std::atomic<bool>& is_cancelled);

}  // namespace sluice::engine
