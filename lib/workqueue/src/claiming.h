// SPDX-License-Identifier: Apache-2.0
#pragma once

// Takes a queued key: copies its object to in-progress/, where only one can exist, then deletes the
// queued one. Two requests, and a third only after a conflict.
//
// Threading: any thread; blocks.

#include "context.h"

namespace sluice::workqueue {

/// `queued` as it was listed or read. Returns the object in in-progress/. Errors, when the key is
/// lost to another process: NOT_FOUND, it is not queued any more; ALREADY_EXISTS, it runs;
/// FAILED_PRECONDITION, it was changed and must be read again. Others are those of the store.
[[nodiscard]] StatusOr<Object> ClaimKey(Context& context, const Object& queued);

}  // namespace sluice::workqueue
