// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements `shards:check`, a dry run that tells whether this server would adopt a new shard list,
// which is the list that says which shard has which resource. A server that is not a shard yet is
// assumed to become the last shard of the list.
//
// Threading: the rules in handlers.h apply.

#include <string>
#include <vector>

#include "admin/handlers.h"

namespace sluice::admin {

/// ResourceListings returns the commands that together list all resources of this server.
/// AddResourceNames appends the names in the result of one of those commands to `names`.
[[nodiscard]] std::vector<engine::Command> ResourceListings();
void AddResourceNames(const engine::Result& result, std::vector<std::string>* names);

namespace handlers {

AsyncResponse CheckShardList(Context& api, const Request& request, Steps& steps);

}  // namespace handlers
}  // namespace sluice::admin
