// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads the in-memory state of the messaging service from the store: topics, schemas, snapshots,
// subscriptions and the state of deliveries. The store must be up to date with the log.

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

/// Reads the stored message ranges of `owner` into `done`. If `owner` identifies a subscription's
/// records (Subscription::delivery), the ranges hold the messages that the subscription is done
/// with. If `owner` is a topic, they hold the topic's messages that nothing needs any more.
Status ReadDoneRanges(const store::Store& store, core::Incarnation owner, core::SequenceSet* done);

}  // namespace sluice::engine
