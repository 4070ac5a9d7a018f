// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies patches to a queue's overrides of its tasks' targets, and validates the result.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT naming the owner, the field as the API
// spells it, and the value.

#include <string_view>

#include "base/names.h"
#include "core/tasks/target.h"
#include "sluice/status.h"

namespace sluice::core {

/// The names and values of all header overrides together must be smaller than this.
inline constexpr std::size_t kHeaderOverrideBytesMax = 80 * 1024;

/// `base` with `patch` applied, validated, with the App Engine host set. `owner`: how messages name
/// the queue.
[[nodiscard]] StatusOr<QueueTargets> MergeTargets(std::string_view owner,
                                                  const LocationName& location,
                                                  const QueueTargets& base,
                                                  const TargetPatch& patch);

/// Errors: INVALID_ARGUMENT naming `field` for a part that is not valid in a host name.
[[nodiscard]] Status CheckRouting(std::string_view field, const AppEngineRouting& routing);

}  // namespace sluice::core
