// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds and lists resources by name, and finds a message in a backlog.

#include <cstddef>
#include <vector>

#include "core/messages/state.h"

namespace sluice::core {

// Each of these functions returns NOT_FOUND, with the resource's name, if the resource is missing.
StatusOr<TopicState*> FindTopic(MessageState& s, const TopicName& name);
StatusOr<SubscriptionState*> FindSubscription(MessageState& s, const SubscriptionName& name);
/// Finds a subscription that is still attached to its topic.
/// Errors: NOT_FOUND; FAILED_PRECONDITION if the subscription is detached.
StatusOr<SubscriptionState*> FindAttached(MessageState& s, const SubscriptionName& name);
StatusOr<Snapshot*> FindSnapshot(MessageState& s, const SnapshotName& name);
StatusOr<Schema*> FindSchema(MessageState& s, const SchemaName& name);

/// Requires: the subscription is attached.
[[nodiscard]] bool IsInBacklog(const SubscriptionState& sub, MessageSequence sequence);

/// Returns up to `count_max` resources that follow `after` in name order and belong to the same
/// project. `show` converts each value of the map to a Resource.
template <typename Resource, typename Map, typename Name, typename Show>
std::vector<Resource> ListOf(const Map& map, const Name& after, std::size_t count_max, Show show) {
  std::vector<Resource> list;
  for (auto at = map.upper_bound(after);
       at != map.end() && at->first.project == after.project && list.size() < count_max; ++at) {
    list.push_back(show(at->second));
  }
  return list;
}

}  // namespace sluice::core
