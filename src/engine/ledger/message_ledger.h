// SPDX-License-Identifier: Apache-2.0
#pragma once

// The ledger through which the message state machine reads and writes its data. Records go into the
// overlay, which holds changes until the store has them. Messages go into the open frame (the frame
// being filled) and into the cache.
//
// Threading: only the lane's thread uses it.
// Ownership: the overlay must outlive it.

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/messages/ledger.h"
#include "engine/ledger/message_cache.h"
#include "engine/ledger/overlay.h"
#include "engine/records/frame.h"

namespace sluice::engine {

class StoreMessageLedger final : public core::MessageLedger {
 public:
  StoreMessageLedger(Overlay& overlay, std::size_t cache_bytes)
      : overlay_(overlay), cache_(cache_bytes) {}

  void PutTopic(const core::Topic& topic) override;
  void EraseTopic(const TopicName& name) override;
  void PutExtent(core::Incarnation topic, const core::TopicExtent& extent) override;
  void EraseExtent(core::Incarnation topic) override;
  void PutIdBlock(core::Incarnation topic, const core::IdBlock& block) override;
  void EraseIdBlock(core::Incarnation topic, const core::IdBlock& block) override;
  void PutSubscription(const core::Subscription& subscription) override;
  void EraseSubscription(const SubscriptionName& name) override;
  void PutSnapshot(const core::Snapshot& snapshot) override;
  void EraseSnapshot(const SnapshotName& name) override;
  void PutSchema(const core::Schema& schema) override;
  void EraseSchema(const SchemaName& name) override;
  void PutDone(core::Incarnation delivery, core::SequenceRange range) override;
  void EraseDone(core::Incarnation delivery, core::MessageSequence first) override;
  void PutProgress(core::Incarnation delivery, core::MessageSequence sequence,
                   const core::DeliveryProgress& progress) override;
  void EraseProgress(core::Incarnation delivery, core::MessageSequence sequence) override;
  void EraseWithin(core::Incarnation delivery, core::SequenceRange range) override;
  void EraseDelivery(core::Incarnation delivery) override;
  void Append(core::Incarnation topic, const core::MessageBatch& batch) override;
  const core::MessageBatch* FindBatch(core::Incarnation topic,
                                      core::MessageSequence sequence) override {
    return cache_.Find(topic, sequence);
  }
  void EraseMessages(core::Incarnation topic, core::MessageSequence first) override;

  void RestoreExtent(core::Incarnation topic, const core::TopicExtent& extent) {
    extents_[topic] = extent;
  }
  /// Returns the range of the topic's stored messages, or null if the topic and its messages are
  /// gone.
  [[nodiscard]] const core::TopicExtent* FindExtent(core::Incarnation topic) const;
  [[nodiscard]] MessageCache& cache() { return cache_; }
  [[nodiscard]] std::size_t open_frame_bytes() const { return open_bytes_; }
  /// Returns whether a topic or a subscription was written or erased since the last call.
  bool TakeHasChangedTopics() { return std::exchange(has_changed_topics_, false); }
  /// Ends the open frame and returns its messages.
  std::vector<TopicMessages> CloseFrame();

 private:
  Overlay& overlay_;
  MessageCache cache_;
  /// The messages of the open frame. Topics are in the order of their first publish in the frame.
  std::vector<TopicMessages> open_;
  absl::flat_hash_map<core::Incarnation, std::size_t> open_index_;
  std::size_t open_bytes_ = 0;
  bool has_changed_topics_ = false;
  absl::flat_hash_map<core::Incarnation, core::TopicExtent> extents_;
  absl::flat_hash_map<core::Incarnation, core::IdBlock> current_id_blocks_;
};

}  // namespace sluice::engine
