// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the targets of tasks and queues against rules that only Google's service needs.
// base/compatibility.h decides whether Sluice also refuses a violation.
//
// Threading: any thread. Failure: in strict mode, a violation is an INVALID_ARGUMENT error that
// names the field. Otherwise the checks do not fail.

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

/// Checks only the fields that `patch` sets, so that a stored target which breaks a rule does not
/// block other changes. `owner` is the text that names the queue in error messages.
Status CheckTargetsAsGoogle(std::string_view owner, const TargetPatch& patch,
                            const Compatibility& compatibility);

}  // namespace sluice::core
