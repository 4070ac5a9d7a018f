// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why the tasks of a key wait.
//
// Pure functions; any thread.

#include <string>

#include "core/tasks/types.h"
#include "responses/tasks.h"
#include "sluice/time.h"

namespace sluice::admin {

/// `queue` is the full name of the key's queue.
[[nodiscard]] responses::Key KeyResponse(const core::KeyStatus& key, const std::string& queue,
                                         Time now);

/// One sentence that names the failing keys, or some of them. Requires: there is one.
[[nodiscard]] std::string DescribeFailingKeys(const core::KeyStats& keys);

}  // namespace sluice::admin
