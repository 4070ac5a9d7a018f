// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements MessageLedger with maps in memory, for tests and for a service that runs inside a
// test's process. It ends the process if the machine makes a mistake, such as erasing a record that
// does not exist, appending messages out of order, or reading a released message. A test can mark
// messages as dropped from memory, so that the machine must load them again.
//
// The ledger outlives the machine. To simulate a restart, create a new machine with the same
// ledger.
//
// Threading: one thread.

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/messages/effects.h"
#include "core/messages/ledger.h"

namespace sluice::core {

class MapMessageLedger : public MessageLedger {
 public:
  /// The delivery records of one subscription, which are stored under its Subscription::delivery.
  struct Deliveries {
    std::map<MessageSequence, MessageSequence> done;  // maps a range's first sequence to its last
    std::map<MessageSequence, DeliveryProgress> progress;
  };

  // --- MessageLedger ---
  void PutTopic(const Topic& topic) override;
  void EraseTopic(const TopicName& name) override;
  void PutExtent(Incarnation topic, const TopicExtent& extent) override;
  void EraseExtent(Incarnation topic) override;
  void PutIdBlock(Incarnation topic, const IdBlock& block) override;
  void EraseIdBlock(Incarnation topic, const IdBlock& block) override;
  void PutSubscription(const Subscription& subscription) override;
  void EraseSubscription(const SubscriptionName& name) override;
  void PutSnapshot(const Snapshot& snapshot) override;
  void EraseSnapshot(const SnapshotName& name) override;
  void PutSchema(const Schema& schema) override;
  void EraseSchema(const SchemaName& name) override;
  void PutDone(Incarnation delivery, SequenceRange range) override;
  void EraseDone(Incarnation delivery, MessageSequence first) override;
  void PutProgress(Incarnation delivery, MessageSequence sequence,
                   const DeliveryProgress& progress) override;
  void EraseProgress(Incarnation delivery, MessageSequence sequence) override;
  void EraseWithin(Incarnation delivery, SequenceRange range) override;
  void EraseDelivery(Incarnation delivery) override;
  void Append(Incarnation topic, const MessageBatch& batch) override;
  const MessageBatch* FindBatch(Incarnation topic, MessageSequence sequence) override;
  void EraseMessages(Incarnation topic, MessageSequence first) override;

  // --- Functions that perform effects ---
  /// Loads several batches into memory. It starts with the batch that holds the requested message,
  /// or with the next batch if no batch holds it.
  void Load(const LoadMessages& request);
  [[nodiscard]] std::optional<MessageSequence> FirstSince(const FindByTime& query) const;

  /// Makes FindBatch return null for all messages stored so far, until they are loaded again.
  void DropFromMemory() { resident_.clear(); }
  void SetBatchesPerLoad(std::size_t count) { batches_per_load_ = count; }
  /// Returns the number of messages that are stored for the topic.
  [[nodiscard]] std::size_t StoredCount(Incarnation topic) const;

  [[nodiscard]] const std::map<TopicName, Topic>& topics() const { return topics_; }
  [[nodiscard]] const std::map<Incarnation, TopicExtent>& extents() const { return extents_; }
  [[nodiscard]] const std::map<Incarnation, IdMap>& ids() const { return ids_; }
  [[nodiscard]] const std::map<SubscriptionName, Subscription>& subscriptions() const {
    return subscriptions_;
  }
  [[nodiscard]] const std::map<SnapshotName, Snapshot>& snapshots() const { return snapshots_; }
  [[nodiscard]] const std::map<std::string, Schema>& schemas() const { return schemas_; }
  [[nodiscard]] const std::map<Incarnation, Deliveries>& deliveries() const { return deliveries_; }

 private:
  using Batches = std::map<MessageSequence, MessageBatch>;  // keyed by each batch's first sequence
  /// Returns the batch that holds the message, or the next batch if no batch holds it.
  [[nodiscard]] Batches::const_iterator AtOrBehind(const Batches& batches,
                                                   MessageSequence sequence) const;

  std::map<TopicName, Topic> topics_;
  std::map<Incarnation, TopicExtent> extents_;
  std::map<Incarnation, IdMap> ids_;
  std::map<SubscriptionName, Subscription> subscriptions_;
  std::map<SnapshotName, Snapshot> snapshots_;
  std::map<std::string, Schema> schemas_;
  std::map<Incarnation, Deliveries> deliveries_;
  std::map<Incarnation, Batches> batches_;
  /// The batches that count as being in memory, identified by their topic and first sequence.
  std::set<std::pair<Incarnation, MessageSequence>> resident_;
  std::size_t batches_per_load_ = 100;
};

}  // namespace sluice::core
