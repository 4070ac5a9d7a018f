// SPDX-License-Identifier: Apache-2.0
#pragma once

// The topics, subscriptions and snapshots that the simulated clients of the messaging service
// share, and the checker that they report to.

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/message_names.h"
#include "core/messages/delivery_types.h"
#include "sim/message_checker.h"
#include "sim/world.h"

namespace sluice::sim {

/// A name for which topics are created and deleted.
struct TopicSlot {
  std::string id;
  std::shared_ptr<TopicRecord> record;  // null: there is no topic of this name
  bool is_changing = false;             // a create or delete is pending
  int subscribers = 0;                  // being created; the topic must not be deleted
  [[nodiscard]] TopicName name() const { return {"p", id}; }
  [[nodiscard]] bool is_usable() const { return record != nullptr && !is_changing; }
};

struct SubscriptionSlot {
  std::string id;
  SubscriptionRecord* record = nullptr;
  bool is_changing = false;
  bool is_detached = false;
  std::deque<core::AckId> old_ids;  // from earlier deliveries
  [[nodiscard]] SubscriptionName name() const { return {"p", id}; }
  [[nodiscard]] bool is_usable() const { return record != nullptr && !is_changing && !is_detached; }
};

struct SnapshotSlot {
  std::string id;
  bool exists = false;
  bool is_changing = false;
  [[nodiscard]] SnapshotName name() const { return {"p", id}; }
};

struct MessageContext {
  explicit MessageContext(World& w)
      : world(w),
        checker([&w](std::string what) { w.Fail(std::move(what)); },
                {w.server().options().answer_delay_max, w.server().options().lease_loss_max}) {}

  World& world;
  MessageChecker checker;
  std::deque<TopicSlot> topics;  // the last one is for dead letters
  std::deque<SubscriptionSlot> subscriptions;
  std::deque<SnapshotSlot> snapshots;
  bool is_draining = false;

  template <typename Slot>
  Slot& Pick(std::deque<Slot>& slots) {
    return slots[world.random().Below(slots.size())];
  }
};

/// A message without a lease.
inline ReceivedMessage ToReceivedMessage(core::MessageSequence sequence,
                                         const core::MessageBatch& batch) {
  const core::MessageView view = batch.At(sequence);
  ReceivedMessage received{
      .content = {std::string(view.data()), std::string(view.ordering_key()), {}},
      .id = sequence,
      .publish_time = batch.publish_time};
  view.ForEachAttribute([&](std::string_view key, std::string_view value) {
    received.content.attributes.emplace(key, value);
  });
  return received;
}

/// A message with its lease.
inline ReceivedMessage ToReceivedMessage(const core::DeliveredMessage& message) {
  ReceivedMessage received = ToReceivedMessage(message.token.sequence, message.batch);
  received.lease = message.token.generation;
  received.public_id = message.id;
  received.attempt = message.attempt;
  return received;
}

}  // namespace sluice::sim
