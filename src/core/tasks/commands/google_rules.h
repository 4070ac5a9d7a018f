// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rules for the targets of tasks and queues that only Google's service enforces. Whether a
// violation is refused is decided by base/compatibility.h.
//
// Any thread. Failure: INVALID_ARGUMENT naming the field, in strict mode only.

#include <string_view>

#include "base/compatibility.h"
#include "core/tasks/model.h"
#include "core/tasks/target.h"
#include "sluice/status.h"

namespace sluice::core {

/// Whether Google drops a header of a task that Sluice could send, such as Via.
[[nodiscard]] bool IsDroppedByGoogle(std::string_view name, std::string_view value);

/// Checks the token of a new task against its URL.
Status CheckTokenAsGoogle(const HttpRequest& request, const Compatibility& compatibility);

/// Checks what `patch` sets, so that a stored target does not prevent other changes. `owner`: how
/// messages name the queue.
Status CheckTargetsAsGoogle(std::string_view owner, const TargetPatch& patch,
                            const Compatibility& compatibility);

}  // namespace sluice::core
