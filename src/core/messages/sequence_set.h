// SPDX-License-Identifier: Apache-2.0
#pragma once

// A set of message sequences, stored as ranges: memory grows with the number of gaps, not with the
// number of messages.
//
// Threading: one thread. Failure: none.

#include <cstdint>
#include <vector>

#include "absl/container/btree_map.h"

namespace sluice::core {

/// Position of a message in its topic, in the order of publishing; the first message has 1. A topic
/// that is created again starts at 1.
using MessageSequence = std::uint64_t;

/// What clients see instead of the sequence (core/id_map.h). Ids increase within a topic.
using MessageId = std::uint64_t;

/// Includes both ends.
struct SequenceRange {
  MessageSequence first = 0;
  MessageSequence last = 0;
  friend bool operator==(const SequenceRange&, const SequenceRange&) = default;
};

class SequenceSet {
 public:
  /// Adds the range and merges it with all that it overlaps or touches. Returns the merged range.
  SequenceRange Add(SequenceRange range);

  [[nodiscard]] bool Contains(MessageSequence sequence) const;
  /// The lowest sequence >= `from` that is not in the set.
  [[nodiscard]] MessageSequence NextMissing(MessageSequence from) const;
  /// The number of sequences in the set that are below `sequence`.
  [[nodiscard]] std::uint64_t CountBelow(MessageSequence sequence) const;
  /// The number of sequences in the set that are in `range`.
  [[nodiscard]] std::uint64_t CountWithin(SequenceRange range) const;
  /// In ascending order; no two touch.
  [[nodiscard]] std::vector<SequenceRange> Ranges() const;
  [[nodiscard]] std::size_t range_count() const { return last_by_first_.size(); }
  [[nodiscard]] std::uint64_t size() const { return size_; }

 private:
  absl::btree_map<MessageSequence, MessageSequence> last_by_first_;
  std::uint64_t size_ = 0;
};

}  // namespace sluice::core
