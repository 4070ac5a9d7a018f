// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads what the messaging service keeps in memory from the store, which must hold everything
// that the log holds: topics, schemas, snapshots, subscriptions and the state of deliveries.

#include <map>

#include "core/messages/machine.h"
#include "engine/ledger/message_ledger.h"
#include "engine/records/frame.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// Requires: `machine` is not started. Errors: those of reading and decoding the records.
Status RestoreMessages(const store::Store& store, const Checkpoint& checkpoint,
                       StoreMessageLedger* ledger, core::MessageMachine* machine);

/// Returns the extent (the range of stored messages) of every topic. This includes deleted topics
/// whose messages are still needed.
StatusOr<std::map<core::Incarnation, core::TopicExtent>> ReadExtents(const store::Store& store);

/// Adds the ranges that are stored for `owner` to `done`. If `owner` is a Subscription::delivery,
/// the ranges hold the messages that the subscription is done with. If `owner` is a topic, they
/// hold the topic's messages that nothing needs any more.
Status ReadDoneRanges(const store::Store& store, core::Incarnation owner, core::SequenceSet* done);

}  // namespace sluice::engine
