// SPDX-License-Identifier: Apache-2.0
#pragma once

// The parts that `tasks:erase` and `messages:erase` share.
//
// Threading: any thread may call ErasedIds. SweepTimeText may read the disk, so it needs the
// worker.

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "admin/handlers.h"
#include "responses/requests.h"

namespace sluice::admin::handlers {

/// The most tasks or messages that one command erases or looks up.
inline constexpr std::size_t kErasedPerStep = 500;

/// The list may be empty, because finished work has no id to name and still needs a sweep.
/// Errors: INVALID_ARGUMENT unless exactly one of the two fields is set.
StatusOr<std::vector<std::string>> ErasedIds(const std::optional<std::string>& id,
                                             const requests::ErasedIds& ids);

/// Returns the field `sweep_time` of a response.
[[nodiscard]] std::optional<std::string> SweepTimeText(const Context& api);

}  // namespace sluice::admin::handlers
