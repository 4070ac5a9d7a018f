// SPDX-License-Identifier: Apache-2.0
#pragma once

// Declares the ledger, the durable storage of the messaging machine. The ledger records the
// machine's changes and finds messages. The engine implements it on top of the log, and tests
// implement it with maps. Every change is an absolute value, never an increment. The machine reads
// only messages back from the ledger, and keeps everything else in its own memory.
//
// Threading: only the lane, which is the engine's single thread, calls the ledger.

#include <string_view>

#include "core/id_map.h"
#include "core/messages/batch.h"
#include "core/messages/delivery_types.h"
#include "core/messages/resources.h"
#include "core/messages/schema.h"

namespace sluice::core {

/// The range of a topic's stored messages. After the topic is deleted, its extent remains for as
/// long as a subscription or snapshot needs the messages.
struct TopicExtent {
  MessageSequence end = 0;  // the sequence of the last message that was published
  Time end_time;            // the publish time of that message
  MessageSequence first_kept = 1;
  friend bool operator==(const TopicExtent&, const TopicExtent&) = default;
};

class MessageLedger {
 public:
  virtual ~MessageLedger() = default;

  virtual void PutTopic(const Topic& topic) = 0;
  virtual void EraseTopic(const TopicName& name) = 0;
  virtual void PutExtent(Incarnation topic, const TopicExtent& extent) = 0;
  /// Erases the extent, together with all messages and id blocks of the topic.
  virtual void EraseExtent(Incarnation topic) = 0;
  /// Records a block of consecutive message ids (core/id_map.h). Messages that are appended to the
  /// topic from now on get their ids from this block.
  virtual void PutIdBlock(Incarnation topic, const IdBlock& block) = 0;
  virtual void EraseIdBlock(Incarnation topic, const IdBlock& block) = 0;
  virtual void PutSubscription(const Subscription& subscription) = 0;
  virtual void EraseSubscription(const SubscriptionName& name) = 0;
  virtual void PutSnapshot(const Snapshot& snapshot) = 0;
  virtual void EraseSnapshot(const SnapshotName& name) = 0;
  virtual void PutSchema(const Schema& schema) = 0;
  virtual void EraseSchema(const SchemaName& name) = 0;

  /// Records a range of messages as done, so that they are not delivered again. The range is
  /// identified by its first sequence.
  /// Here and below, `delivery` says whose records these are. For a subscription, it is
  /// Subscription::delivery. A topic also has done ranges, for the messages that it no longer needs
  /// (release.h). For those ranges, `delivery` is the topic's incarnation.
  virtual void PutDone(Incarnation delivery, SequenceRange range) = 0;
  virtual void EraseDone(Incarnation delivery, MessageSequence first) = 0;
  virtual void PutProgress(Incarnation delivery, MessageSequence sequence,
                           const DeliveryProgress& progress) = 0;
  virtual void EraseProgress(Incarnation delivery, MessageSequence sequence) = 0;
  /// Erases all progress records in `range`, and all done ranges that begin in `range`, except for
  /// a done range that begins at `range.first`.
  virtual void EraseWithin(Incarnation delivery, SequenceRange range) = 0;
  /// Erases all done ranges and progress records that are stored under `delivery`.
  virtual void EraseDelivery(Incarnation delivery) = 0;

  /// Appends messages to the topic.
  virtual void Append(Incarnation topic, const MessageBatch& batch) = 0;
  /// Returns the batch that holds the message, or null if the message is not in memory. The pointer
  /// is valid until the next call to the ledger.
  virtual const MessageBatch* FindBatch(Incarnation topic, MessageSequence sequence) = 0;
  /// Erases the messages before `first`, which the machine will never read again.
  virtual void EraseMessages(Incarnation topic, MessageSequence first) = 0;
};

}  // namespace sluice::core
