// SPDX-License-Identifier: Apache-2.0
#pragma once

// Removes all objects of a key, while dispatchers may move it between its states.
//
// Each deletion names the version that was just read, and the key is gone when a whole round finds
// no object. The queued object is deleted before the one in progress, so that a crash between the
// two cannot start a second run beside the first.
//
// Threading: any thread; blocks. Failure: errors of the store; retrying is safe.

#include <functional>
#include <string>

#include "context.h"

namespace sluice::workqueue {

/// False if the key had no object. Errors: FAILED_PRECONDITION if `may_take` refuses its object in
/// in-progress/; ABORTED if other processes keep changing it.
[[nodiscard]] StatusOr<bool> DeleteKey(Context& context, const std::string& key,
                                       const std::function<bool(const Object&)>& may_take);

}  // namespace sluice::workqueue
