// SPDX-License-Identifier: Apache-2.0
#include "core/messages/lookup.h"

#include "core/messages/missing.h"

namespace sluice::core {

StatusOr<TopicState*> FindTopic(MessageState& s, const TopicName& name) {
  const auto found = s.topics.find(name);
  if (found == s.topics.end()) return Missing(name.ToString());
  return found->second;
}

StatusOr<SubscriptionState*> FindSubscription(MessageState& s, const SubscriptionName& name) {
  const auto found = s.subscriptions.find(name);
  if (found == s.subscriptions.end()) return Missing(name.ToString());
  return found->second.get();
}

StatusOr<SubscriptionState*> FindAttached(MessageState& s, const SubscriptionName& name) {
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * sub, FindSubscription(s, name));
  if (sub->resource.is_detached) {
    return FailedPrecondition("subscription \"{}\" is detached", name.ToString());
  }
  return sub;
}

StatusOr<Snapshot*> FindSnapshot(MessageState& s, const SnapshotName& name) {
  const auto found = s.snapshots.find(name);
  if (found == s.snapshots.end()) return Missing(name.ToString());
  return &found->second;
}

StatusOr<Schema*> FindSchema(MessageState& s, const SchemaName& name) {
  const auto found = s.schemas.find(name);
  if (found == s.schemas.end()) return Missing(name.ToString());
  return &found->second;
}

bool IsInBacklog(const SubscriptionState& sub, MessageSequence sequence) {
  using Place = SubscriptionMachine::MessageLocation::Place;
  if (sequence == 0 || sequence > sub.machine->topic_end()) return false;
  const Place place = sub.machine->Locate(sequence).place;
  return place != Place::kDone && place != Place::kAcknowledged;
}

}  // namespace sluice::core
