// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why the tasks of a key wait.
//
// Threading: the functions are pure, so any thread may call them.

#include <string>

#include "core/tasks/types.h"
#include "responses/tasks.h"
#include "sluice/time.h"

namespace sluice::admin {

/// `queue` is the full name of the key's queue.
[[nodiscard]] responses::Key KeyResponse(const core::KeyStatus& key, const std::string& queue,
                                         Time now);

/// Returns a sentence that names the failing keys, or some of them if there are many.
/// Requires: at least one key is failing.
[[nodiscard]] std::string DescribeFailingKeys(const core::KeyStats& keys);

}  // namespace sluice::admin
