// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes the delivery records of one subscription to the ledger (ledger.h). A done record holds a
// range of messages that are never delivered again. A progress record holds the lease and the
// failures of a single message. A new done range replaces the records inside it. The class
// remembers which records exist, so that it can erase them one by one. It uses a range deletion
// only if there are many records, because range deletions slow down later scans of the store.
//
// Threading: one thread.
// Ownership: the ledger must outlive this object.

#include <cstddef>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "core/messages/ledger.h"

namespace sluice::core {

class DeliveryJournal {
 public:
  DeliveryJournal(MessageLedger& ledger, Incarnation delivery)
      : ledger_(&ledger), delivery_(delivery) {}

  void RestoreDone(SequenceRange range) { done_[range.first] = range.last; }
  void RestoreProgress(MessageSequence sequence) { progress_.insert(sequence); }

  /// PutDone records a range as done, and replaces the records inside it. PutProgress records the
  /// state of one message. Both implement DeliveryRecords (subscription_machine.h).
  void PutDone(SequenceRange range);
  void PutProgress(MessageSequence sequence, const DeliveryProgress& progress);
  /// Erases all records, for example after a seek or when the subscription is deleted.
  void EraseAll();

 private:
  MessageLedger* ledger_;
  Incarnation delivery_;
  /// The recorded ranges, as a map from the first sequence of each range to its last.
  absl::btree_map<MessageSequence, MessageSequence> done_;
  absl::btree_set<MessageSequence> progress_;
};

}  // namespace sluice::core
