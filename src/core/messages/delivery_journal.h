// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes the delivery records of one subscription to the ledger (ledger.h): the ranges of messages
// that are done, which means never delivered again, and the leases and failures of single messages.
// The class remembers which records exist, so that it can erase the records that a new range
// replaces one by one. It uses a range deletion only if there are many records, because range
// deletions slow down later scans of the store.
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

  /// PutDone and PutProgress implement the functions of DeliveryRecords that have the same names.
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
