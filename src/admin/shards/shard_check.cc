// SPDX-License-Identifier: Apache-2.0
#include "admin/shards/shard_check.h"

#include <algorithm>

#include "admin/json_response.h"
#include "admin/shards/shard_api.h"
#include "responses/server.h"
#include "shards/shard_state.h"
#include "sluice/status.h"

namespace sluice::admin {
namespace {

/// An address cannot be tested before a node listens on it, so a complete change only gets a
/// warning.
responses::ShardListCheck WarningsAbout(const shards::ShardList& current,
                                        const shards::ShardList& next) {
  responses::ShardListCheck check;
  for (const shards::Shard& shard : current.shards) {
    const shards::Shard* const listed = next.Find(shard.name);
    if (listed == nullptr ||
        std::ranges::find_first_of(shard.addresses, listed->addresses) != shard.addresses.end())
      continue;
    check.warnings.push_back(fmt::format(
        "shard {} keeps none of its addresses, and is unreachable until it listens on a new one",
        shard.name));
  }
  return check;
}

}  // namespace

std::vector<engine::Command> ResourceListings() {
  return Commands(engine::CollectStats{}, engine::MessageCommand(engine::ListResourceNames{}),
                  engine::JobCommand(engine::ListJobs{}));
}

void AddResourceNames(const engine::Result& result, std::vector<std::string>* names) {
  if (const auto* queues = std::get_if<std::vector<engine::NamedStats>>(&result)) {
    for (const engine::NamedStats& queue : *queues) names->push_back(queue.name.ToString());
  } else if (const auto* jobs = std::get_if<std::vector<core::Job>>(&result)) {
    for (const core::Job& job : *jobs) names->push_back(job.name);
  } else {
    const auto& more = std::get<std::vector<std::string>>(std::get<engine::MessageResult>(result));
    names->insert(names->end(), more.begin(), more.end());
  }
}

AsyncResponse handlers::CheckShardList(Context& api, const Request& request, Steps& steps) {
  requests::CheckShardList fields;
  SLUICE_CO_RETURN_IF_ERROR(ParseRequest(request.body, &fields));
  SLUICE_CO_ASSIGN_OR_RETURN(const shards::ShardList next, shards::DecodeList(request.body));
  const shards::ShardState current = api.parts.shards != nullptr
                                         ? *api.parts.shards->state()
                                         : shards::ShardState{.shard = next.shards.back().name};
  const Replies replies = co_await steps.RunAll(ResourceListings());
  SLUICE_CO_RETURN_IF_ERROR(shards::WithList(current, next).status());
  std::vector<std::string> names;
  for (const engine::Reply& reply : replies) {
    SLUICE_CO_RETURN_IF_ERROR(reply.status());
    AddResourceNames(*reply, &names);
  }
  SLUICE_CO_RETURN_IF_ERROR(shards::CheckKept(next, current.shard, names));
  co_return OkResponse(WarningsAbout(current.list, next));
}

}  // namespace sluice::admin
