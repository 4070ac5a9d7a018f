// SPDX-License-Identifier: Apache-2.0
#pragma once

// Durable storage of the messaging machine: records its changes and finds messages. The engine
// implements it with frames and the log, tests with maps. All changes are absolute values. Only
// messages are read back; everything else is in the machine's memory.
//
// Threading: one thread, that of the lane.

#include <string_view>

#include "core/id_map.h"
#include "core/messages/batch.h"
#include "core/messages/delivery_types.h"
#include "core/messages/resources.h"
#include "core/messages/schema.h"

namespace sluice::core {

/// The range of a topic's stored messages. Outlives the deletion of the topic for as long as a
/// subscription or snapshot needs the messages.
struct TopicExtent {
  MessageSequence end = 0;  // of the last message published
  Time end_time;            // when it was published
  MessageSequence first_kept = 1;
  friend bool operator==(const TopicExtent&, const TopicExtent&) = default;
};

class MessageLedger {
 public:
  virtual ~MessageLedger() = default;

  virtual void PutTopic(const Topic& topic) = 0;
  virtual void EraseTopic(const TopicName& name) = 0;
  virtual void PutExtent(Incarnation topic, const TopicExtent& extent) = 0;
  /// Erases every message and id block of the incarnation, too.
  virtual void EraseExtent(Incarnation topic) = 0;
  /// Messages that are appended to the topic from now on belong to this block.
  virtual void PutIdBlock(Incarnation topic, const IdBlock& block) = 0;
  virtual void EraseIdBlock(Incarnation topic, const IdBlock& block) = 0;
  virtual void PutSubscription(const Subscription& subscription) = 0;
  virtual void EraseSubscription(const SubscriptionName& name) = 0;
  virtual void PutSnapshot(const Snapshot& snapshot) = 0;
  virtual void EraseSnapshot(const SnapshotName& name) = 0;
  virtual void PutSchema(const Schema& schema) = 0;
  virtual void EraseSchema(const SchemaName& name) = 0;

  /// `delivery` is Subscription::delivery. A range is identified by its first sequence.
  virtual void PutDone(Incarnation delivery, SequenceRange range) = 0;
  virtual void EraseDone(Incarnation delivery, MessageSequence first) = 0;
  virtual void PutProgress(Incarnation delivery, MessageSequence sequence,
                           const DeliveryProgress& progress) = 0;
  virtual void EraseProgress(Incarnation delivery, MessageSequence sequence) = 0;
  /// Erases all ranges that begin in `range` after its first sequence, and all progress in `range`.
  virtual void EraseWithin(Incarnation delivery, SequenceRange range) = 0;
  /// Erases all ranges and progress of the delivery.
  virtual void EraseDelivery(Incarnation delivery) = 0;

  /// Appends messages to the topic.
  virtual void Append(Incarnation topic, const MessageBatch& batch) = 0;
  /// The batch that holds the message; null: not in memory. Valid until the next call.
  virtual const MessageBatch* FindBatch(Incarnation topic, MessageSequence sequence) = 0;
  /// No message before `first` will be read again.
  virtual void EraseMessages(Incarnation topic, MessageSequence first) = 0;
};

}  // namespace sluice::core
