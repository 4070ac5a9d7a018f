// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue's override applied to a task's URL, part by part.
//
// Pure functions; any thread.

#include <string>
#include <string_view>

#include "core/tasks/target.h"
#include "sluice/status.h"

namespace sluice::dispatch {

/// Replaces the parts of `url` that `uri` sets. ALWAYS replaces existing parts; IF_NOT_EXISTS only
/// adds missing ones, which can be port, path and query. If the host changes, user and password are
/// removed from the URL, since they are not for that host. `empty_clears`: an empty path or query
/// in the override clears the task's. Otherwise it has no effect, since clients send empty messages
/// without that intention.
/// Errors: INVALID_ARGUMENT for a URL without scheme or host.
[[nodiscard]] StatusOr<std::string> OverrideUrl(std::string_view url, const core::UriOverride& uri,
                                                bool empty_clears);

/// Whether IF_NOT_EXISTS makes OverrideUrl add a query to a URL that has a path. Google treats such
/// a URL as complete.
[[nodiscard]] bool AddsQueryToPath(std::string_view url, const core::UriOverride& uri);

}  // namespace sluice::dispatch
