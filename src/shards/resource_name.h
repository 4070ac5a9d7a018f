// SPDX-License-Identifier: Apache-2.0
#pragma once

// The resources that are assigned to shards: queues, topics, subscriptions, snapshots and schemas.
//
// Pure functions; any thread. The names are untrusted.

#include <array>
#include <string_view>

namespace sluice::shards {

/// The names of each kind of resource, with `*` in place of the ids.
inline constexpr std::array<std::string_view, 5> kResourceForms = {
    "projects/*/locations/*/queues/*", "projects/*/topics/*", "projects/*/subscriptions/*",
    "projects/*/snapshots/*", "projects/*/schemas/*"};

/// The beginning of `name` that names such a resource: the queue of a task, or a schema without its
/// revision. Empty if there is none, as for a project. The ids are not validated.
[[nodiscard]] std::string_view ResourceIn(std::string_view name);

}  // namespace sluice::shards
