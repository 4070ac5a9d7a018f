// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue can override the URL, headers and other parts of its tasks' requests (target.h). This
// file applies patches to these overrides, and validates the result.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT. The message names the queue, the field as
// the API spells it, and the rejected value.

#include <string_view>

#include "base/names.h"
#include "core/tasks/target.h"
#include "sluice/status.h"

namespace sluice::core {

/// The names and values of all header overrides together must be smaller than this.
inline constexpr std::size_t kHeaderOverrideBytesMax = 80 * 1024;

/// Applies `patch` to `base`, fills in the App Engine host, and returns the result if it is valid.
/// `owner` is the text that names the queue in error messages.
[[nodiscard]] StatusOr<QueueTargets> MergeTargets(std::string_view owner,
                                                  const LocationName& location,
                                                  const QueueTargets& base,
                                                  const TargetPatch& patch);

/// Checks that the service, version and instance can each be part of a host name.
/// Errors: INVALID_ARGUMENT, with a message that names `field`.
[[nodiscard]] Status CheckRouting(std::string_view field, const AppEngineRouting& routing);

}  // namespace sluice::core
