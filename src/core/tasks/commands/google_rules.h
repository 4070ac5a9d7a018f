// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the targets of tasks and queues against restrictions that Google's service has but Sluice
// does not need. base/compatibility.h decides whether Sluice also refuses a violation.
//
// Threading: any thread. Failure: in strict mode, a violation is an INVALID_ARGUMENT error that
// names the field. Otherwise the checks do not fail.

#include <string_view>

#include "base/compatibility.h"
#include "core/tasks/model.h"
#include "core/tasks/target.h"
#include "sluice/status.h"

namespace sluice::core {

/// Whether Google would drop this header from a task, although Sluice could send it. Via is an
/// example.
[[nodiscard]] bool IsDroppedByGoogle(std::string_view name, std::string_view value);

/// Checks the token of a new task against its URL.
Status CheckTokenAsGoogle(const HttpRequest& request, const Compatibility& compatibility);

/// Checks only the fields that `patch` sets. Other changes thus remain possible even if the stored
/// target breaks a rule. `owner` is the text that names the queue in error messages.
Status CheckTargetsAsGoogle(std::string_view owner, const TargetPatch& patch,
                            const Compatibility& compatibility);

}  // namespace sluice::core
