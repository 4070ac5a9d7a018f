// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/message_ledger.h"

#include <utility>

#include "engine/records/id_blocks.h"
#include "engine/records/message_records.h"
#include "store/keys.h"

namespace sluice::engine {

using store::Family;

void StoreMessageLedger::PutTopic(const core::Topic& topic) {
  has_changed_topics_ = true;
  overlay_.Put(store::NamedKey(Family::kTopic, topic.name.ToString()), EncodeTopic(topic));
}
void StoreMessageLedger::EraseTopic(const TopicName& name) {
  has_changed_topics_ = true;
  overlay_.Delete(store::NamedKey(Family::kTopic, name.ToString()));
}

void StoreMessageLedger::PutExtent(core::Incarnation topic, const core::TopicExtent& extent) {
  extents_[topic] = extent;
  overlay_.Put(store::IncarnationKey(Family::kExtent, topic), EncodeExtent(extent));
}

const core::TopicExtent* StoreMessageLedger::FindExtent(core::Incarnation topic) const {
  const auto found = extents_.find(topic);
  return found == extents_.end() ? nullptr : &found->second;
}

void StoreMessageLedger::EraseExtent(core::Incarnation topic) {
  extents_.erase(topic);
  current_id_blocks_.erase(topic);
  overlay_.DeleteRange(store::IncarnationRange(Family::kIdBlock, topic));
  overlay_.Delete(store::IncarnationKey(Family::kExtent, topic));
  overlay_.DeleteRange(store::IncarnationRange(Family::kMessages, topic));
  cache_.EraseTopic(topic);
  // The store gets the locations of a frame's messages after its deletions, so the topic's messages
  // must leave the open frame.
  const auto open = open_index_.find(topic);
  if (open == open_index_.end()) return;
  open_.erase(open_.begin() + static_cast<std::ptrdiff_t>(open->second));
  open_index_.clear();
  for (std::size_t i = 0; i < open_.size(); ++i) open_index_[open_[i].topic] = i;
}

void StoreMessageLedger::PutIdBlock(core::Incarnation topic, const core::IdBlock& block) {
  current_id_blocks_[topic] = block;
  WriteIdBlock(topic, block, &overlay_);
}

void StoreMessageLedger::EraseIdBlock(core::Incarnation topic, const core::IdBlock& block) {
  overlay_.Delete(store::SequenceKey(Family::kIdBlock, topic, block.first_sequence));
}

void StoreMessageLedger::PutSubscription(const core::Subscription& subscription) {
  has_changed_topics_ = true;
  overlay_.Put(store::NamedKey(Family::kSubscription, subscription.name.ToString()),
               EncodeSubscription(subscription));
}
void StoreMessageLedger::EraseSubscription(const SubscriptionName& name) {
  has_changed_topics_ = true;
  overlay_.Delete(store::NamedKey(Family::kSubscription, name.ToString()));
}

void StoreMessageLedger::PutSnapshot(const core::Snapshot& snapshot) {
  overlay_.Put(store::NamedKey(Family::kSnapshot, snapshot.name.ToString()),
               EncodeSnapshot(snapshot));
}
void StoreMessageLedger::EraseSnapshot(const SnapshotName& name) {
  overlay_.Delete(store::NamedKey(Family::kSnapshot, name.ToString()));
}

void StoreMessageLedger::PutSchema(const core::Schema& schema) {
  overlay_.Put(store::NamedKey(Family::kSchema, schema.name), EncodeSchema(schema));
}
void StoreMessageLedger::EraseSchema(const SchemaName& name) {
  overlay_.Delete(store::NamedKey(Family::kSchema, name.ToString()));
}

void StoreMessageLedger::PutDone(core::Incarnation delivery, core::SequenceRange range) {
  overlay_.Put(store::SequenceKey(Family::kDone, delivery, range.first),
               EncodeDoneThrough(range.last));
}
void StoreMessageLedger::EraseDone(core::Incarnation delivery, core::MessageSequence first) {
  overlay_.Delete(store::SequenceKey(Family::kDone, delivery, first));
}

void StoreMessageLedger::PutProgress(core::Incarnation delivery, core::MessageSequence sequence,
                                     const core::DeliveryProgress& progress) {
  overlay_.Put(store::SequenceKey(Family::kDelivery, delivery, sequence),
               EncodeDeliveryProgress(progress));
}
void StoreMessageLedger::EraseProgress(core::Incarnation delivery, core::MessageSequence sequence) {
  overlay_.Delete(store::SequenceKey(Family::kDelivery, delivery, sequence));
}

void StoreMessageLedger::EraseWithin(core::Incarnation delivery, core::SequenceRange range) {
  if (range.first < range.last) {
    overlay_.DeleteRange(
        store::SequenceRange(Family::kDone, delivery, range.first + 1, range.last));
  }
  overlay_.DeleteRange(store::SequenceRange(Family::kDelivery, delivery, range.first, range.last));
}

void StoreMessageLedger::EraseDelivery(core::Incarnation delivery) {
  overlay_.DeleteRange(store::IncarnationRange(Family::kDone, delivery));
  overlay_.DeleteRange(store::IncarnationRange(Family::kDelivery, delivery));
}

void StoreMessageLedger::Append(core::Incarnation topic, const core::MessageBatch& batch) {
  const auto [at, is_new] = open_index_.try_emplace(topic, open_.size());
  if (is_new) {
    open_.push_back({topic, {}});
    const auto ids = current_id_blocks_.find(topic);
    if (ids != current_id_blocks_.end()) WriteIdBlock(topic, ids->second, &overlay_);
  }
  open_[at->second].batches.push_back(batch);
  open_bytes_ += batch.payload->bytes().size();
  cache_.Add(topic, batch, overlay_.open_frame());
}

void StoreMessageLedger::EraseMessages(core::Incarnation topic, core::MessageSequence first) {
  // From zero, not from the last deletion: an earlier frame may have added locations after its own
  // deletions.
  overlay_.DeleteRange(store::SequenceRange(Family::kMessages, topic, 0, first - 1));
  cache_.EraseBefore(topic, first);
}

std::vector<TopicMessages> StoreMessageLedger::CloseFrame() {
  open_index_.clear();
  open_bytes_ = 0;
  return std::exchange(open_, {});
}

}  // namespace sluice::engine
