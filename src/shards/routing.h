// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides where a node sends a call about a resource.
//
// A pure function; any thread.

#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "shards/shard_state.h"
#include "sluice/status.h"

namespace sluice::shards {

struct RoutedCall {
  std::string_view resource;   // empty if the call names none
  bool is_from_shard = false;  // another shard has forwarded it
  bool is_on_standby = false;  // the state is a copy, and the node's owner decides again
};

/// Returns the shard to which the call is forwarded, or nullopt if it stays on this shard. A call
/// is forwarded between shards at most once.
///
/// `serving_shard` is called only while the list is not confirmed. It returns the shard that still
/// serves the resource under an earlier list, or else the home in this one.
/// Errors: UNAVAILABLE if the call can be neither served nor forwarded.
StatusOr<std::optional<std::string>> RouteCall(const ShardState& state, const RoutedCall& call,
                                               absl::FunctionRef<std::string()> serving_shard);

}  // namespace sluice::shards
