// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stores a set of message sequences as ranges, so that its memory grows with the number of gaps and
// not with the number of messages.
//
// Threading: one thread. Failure: none.

#include <cstdint>
#include <vector>

#include "absl/container/btree_map.h"

namespace sluice::core {

/// The position of a message in its topic, in the order of publishing. The first message has
/// sequence 1. A topic that is deleted and created again starts over at 1.
using MessageSequence = std::uint64_t;

/// The id that clients see instead of the sequence (core/id_map.h). Ids increase within a topic.
using MessageId = std::uint64_t;

/// A range of sequences that includes both of its ends.
struct SequenceRange {
  MessageSequence first = 0;
  MessageSequence last = 0;
  friend bool operator==(const SequenceRange&, const SequenceRange&) = default;
};

class SequenceSet {
 public:
  /// Adds the range, and merges it with all ranges that it overlaps or touches. Returns the merged
  /// range.
  SequenceRange Add(SequenceRange range);

  [[nodiscard]] bool Contains(MessageSequence sequence) const;
  /// Returns the lowest sequence at or after `from` that is not in the set.
  [[nodiscard]] MessageSequence NextMissing(MessageSequence from) const;
  /// Returns the lowest sequence at or after `from` that is in the set, or else the highest number.
  [[nodiscard]] MessageSequence NextContained(MessageSequence from) const;
  /// The number of sequences in the set that are below `sequence`.
  [[nodiscard]] std::uint64_t CountBelow(MessageSequence sequence) const;
  /// The number of sequences in the set that are in `range`.
  [[nodiscard]] std::uint64_t CountWithin(SequenceRange range) const;
  /// Returns the ranges in ascending order. No two ranges overlap or touch.
  [[nodiscard]] std::vector<SequenceRange> Ranges() const;
  [[nodiscard]] std::size_t range_count() const { return last_by_first_.size(); }
  [[nodiscard]] std::uint64_t size() const { return size_; }

 private:
  absl::btree_map<MessageSequence, MessageSequence> last_by_first_;
  std::uint64_t size_ = 0;
};

}  // namespace sluice::core
