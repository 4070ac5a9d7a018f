// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies a queue's URI override to the URL of a task. The override is a queue setting that
// replaces parts of every task's URL, such as the host or the path.
//
// Threading: these functions are pure, so any thread may call them.

#include <string>
#include <string_view>

#include "core/tasks/target.h"
#include "sluice/status.h"

namespace sluice::dispatch {

/// Returns `url` with the parts that the override `uri` sets. In the mode ALWAYS, they replace the
/// existing parts. In the mode IF_NOT_EXISTS, only a missing port, path or query is added. If the
/// override replaces the host, the user and password are removed from the URL, because they were
/// meant for the original host.
///
/// An empty path or query in the override normally has no effect, because clients send these fields
/// empty without meaning to clear anything. If `empty_clears` is true, it clears that part of the
/// URL.
/// Errors: INVALID_ARGUMENT if the scheme of `url` is neither http nor https.
[[nodiscard]] StatusOr<std::string> OverrideUrl(std::string_view url, const core::UriOverride& uri,
                                                bool empty_clears);

/// Returns whether OverrideUrl would add a query, in the mode IF_NOT_EXISTS, to a URL that has a
/// path. Google treats a URL with a path as complete and adds no query, so the caller uses this
/// function to detect where Sluice differs.
[[nodiscard]] bool AddsQueryToPath(std::string_view url, const core::UriOverride& uri);

}  // namespace sluice::dispatch
