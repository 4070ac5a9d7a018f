// SPDX-License-Identifier: Apache-2.0
#pragma once

// The dry run of a shard list: whether this server would adopt it. A server without shards is taken
// to become the last shard.
//
// Threading: as in handlers.h.

#include <string>
#include <vector>

#include "admin/handlers.h"

namespace sluice::admin {

/// The commands that find all resources, and the names in the result of each.
[[nodiscard]] std::vector<engine::Command> ResourceListings();
void AddResourceNames(const engine::Result& result, std::vector<std::string>* names);

namespace handlers {

void CheckShardList(Context& api, const Request& request, const Respond& respond);

}  // namespace handlers
}  // namespace sluice::admin
