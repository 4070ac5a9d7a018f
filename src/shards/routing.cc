// SPDX-License-Identifier: Apache-2.0
#include "shards/routing.h"

#include "shards/ownership.h"

namespace sluice::shards {

StatusOr<std::optional<std::string>> RouteCall(const ShardState& state, const RoutedCall& call,
                                               absl::FunctionRef<std::string()> serving_shard) {
  // Any shard can respond, or report the invalid name.
  if (call.resource.empty()) return std::nullopt;
  std::string home = state.list.HomeOf(call.resource).name;
  if (home == state.shard &&
      (call.is_on_standby || state.is_confirmed || state.Serves(call.resource)))
    return std::nullopt;
  if (!call.is_from_shard) {
    if (!state.is_confirmed) home = serving_shard();
    if (home != state.shard) return home;
  }
  if (!call.is_on_standby) SLUICE_RETURN_IF_ERROR(CheckServed(state, call.resource));
  return std::nullopt;
}

}  // namespace sluice::shards
