// SPDX-License-Identifier: Apache-2.0
#include "core/messages/map_message_ledger.h"

#include <algorithm>
#include <iterator>

#include "sluice/status.h"

namespace sluice::core {

void MapMessageLedger::PutTopic(const Topic& topic) { topics_[topic.name] = topic; }
void MapMessageLedger::EraseTopic(const TopicName& name) {
  SLUICE_CHECK(topics_.erase(name) == 1, "an erased topic was recorded");
}

void MapMessageLedger::PutExtent(Incarnation topic, const TopicExtent& extent) {
  const TopicExtent& before = extents_[topic];
  SLUICE_CHECK(extent.end >= before.end && extent.first_kept >= before.first_kept,
               "a topic's extent moves forward");
  extents_[topic] = extent;
}
void MapMessageLedger::EraseExtent(Incarnation topic) {
  ids_.erase(topic);
  SLUICE_CHECK(extents_.erase(topic) == 1, "an erased extent was recorded");
  batches_.erase(topic);
}

void MapMessageLedger::PutIdBlock(Incarnation topic, const IdBlock& block) {
  ids_[topic].Add(block);
}

void MapMessageLedger::EraseIdBlock(Incarnation topic, const IdBlock& block) {
  IdMap& ids = ids_.at(topic);
  SLUICE_CHECK(ids.blocks().front().first_id == block.first_id, "only the oldest block is erased");
  ids.RemoveOldest();
}

void MapMessageLedger::PutSubscription(const Subscription& subscription) {
  subscriptions_[subscription.name] = subscription;
}
void MapMessageLedger::EraseSubscription(const SubscriptionName& name) {
  SLUICE_CHECK(subscriptions_.erase(name) == 1, "an erased subscription was recorded");
}
void MapMessageLedger::PutSnapshot(const Snapshot& snapshot) {
  snapshots_[snapshot.name] = snapshot;
}
void MapMessageLedger::EraseSnapshot(const SnapshotName& name) {
  SLUICE_CHECK(snapshots_.erase(name) == 1, "an erased snapshot was recorded");
}
void MapMessageLedger::PutSchema(const Schema& schema) { schemas_[schema.name] = schema; }
void MapMessageLedger::EraseSchema(const SchemaName& name) {
  SLUICE_CHECK(schemas_.erase(name.ToString()) == 1, "an erased schema was recorded");
}

void MapMessageLedger::PutDone(Incarnation delivery, SequenceRange range) {
  Deliveries& records = deliveries_[delivery];
  records.done[range.first] = range.last;
  const auto after = records.done.upper_bound(range.first);
  SLUICE_CHECK(after == records.done.end() || after->first > range.last + 1,
               "ranges of a delivery do not touch");
}
void MapMessageLedger::EraseDone(Incarnation delivery, MessageSequence first) {
  SLUICE_CHECK(deliveries_.at(delivery).done.erase(first) == 1, "an erased range was recorded");
}
void MapMessageLedger::PutProgress(Incarnation delivery, MessageSequence sequence,
                                   const DeliveryProgress& progress) {
  deliveries_[delivery].progress[sequence] = progress;
}
void MapMessageLedger::EraseProgress(Incarnation delivery, MessageSequence sequence) {
  SLUICE_CHECK(deliveries_.at(delivery).progress.erase(sequence) == 1,
               "erased progress was recorded");
}
void MapMessageLedger::EraseWithin(Incarnation delivery, SequenceRange range) {
  Deliveries& records = deliveries_.at(delivery);
  records.done.erase(records.done.upper_bound(range.first), records.done.upper_bound(range.last));
  records.progress.erase(records.progress.lower_bound(range.first),
                         records.progress.upper_bound(range.last));
}
void MapMessageLedger::EraseDelivery(Incarnation delivery) { deliveries_.erase(delivery); }

void MapMessageLedger::Append(Incarnation topic, const MessageBatch& batch) {
  Batches& batches = batches_[topic];
  SLUICE_CHECK(batches.empty() || batches.rbegin()->second.last() < batch.first,
               "messages are appended behind all others");
  batches[batch.first] = batch;
  resident_.emplace(topic, batch.first);
}

MapMessageLedger::Batches::const_iterator MapMessageLedger::AtOrBehind(
    const Batches& batches, MessageSequence sequence) const {
  const auto after = batches.upper_bound(sequence);
  if (after != batches.begin() && std::prev(after)->second.Contains(sequence)) {
    return std::prev(after);
  }
  return after;
}

const MessageBatch* MapMessageLedger::FindBatch(Incarnation topic, MessageSequence sequence) {
  SLUICE_CHECK(sequence >= extents_.at(topic).first_kept, "released messages are not read");
  const Batches& batches = batches_[topic];
  const auto found = AtOrBehind(batches, sequence);
  if (found == batches.end() || !found->second.Contains(sequence)) return nullptr;
  return resident_.contains({topic, found->first}) ? &found->second : nullptr;
}

void MapMessageLedger::EraseMessages(Incarnation topic, MessageSequence first) {
  Batches& batches = batches_[topic];
  while (!batches.empty() && batches.begin()->second.last() < first) {
    batches.erase(batches.begin());
  }
}

void MapMessageLedger::Load(const LoadMessages& request) {
  const Batches& batches = batches_[request.topic];
  const auto found = AtOrBehind(batches, request.sequence);
  std::size_t loaded = 0;
  for (auto at = found; at != batches.end() && loaded < batches_per_load_; ++at, ++loaded) {
    resident_.emplace(request.topic, at->first);
  }
}

std::optional<MessageSequence> MapMessageLedger::FirstSince(const FindByTime& query) const {
  const auto topic = batches_.find(query.topic);
  if (topic == batches_.end()) return std::nullopt;
  for (const auto& [first, batch] : topic->second) {
    if (batch.publish_time >= query.time && batch.last() >= query.from) {
      return std::max(first, query.from);
    }
  }
  return std::nullopt;
}

std::size_t MapMessageLedger::StoredCount(Incarnation topic) const {
  const auto found = batches_.find(topic);
  if (found == batches_.end()) return 0;
  std::size_t count = 0;
  for (const auto& [first, batch] : found->second) count += batch.payload->count();
  return count;
}

}  // namespace sluice::core
