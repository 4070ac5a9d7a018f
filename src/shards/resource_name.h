// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the resource in a name, by which it is assigned to a shard (base/resource_kinds.h).
//
// Pure functions; any thread. The names are untrusted.

#include <string_view>

namespace sluice::shards {

/// The beginning of `name` that names such a resource: the queue of a task, or a schema without its
/// revision. Empty if there is none, as for a project. The ids are not validated.
[[nodiscard]] std::string_view ResourceIn(std::string_view name);

}  // namespace sluice::shards
