// SPDX-License-Identifier: Apache-2.0
#pragma once

// Maps sequences to ids that are never issued twice. A sequence is the position of a message in its
// topic, or of a task among all tasks. Sequences have no gaps, but they repeat after a backup is
// restored, so they cannot serve as ids (docs/adr/0029).
//
// The map is a list of blocks, in each of which ids are consecutive. A sequence before the first
// block is its own id. Earlier releases issued sequences as ids, and these ids must stay valid.
//
// Threading: one thread.

#include <cstdint>
#include <optional>
#include <vector>

namespace sluice::core {

/// A run of consecutive sequences with consecutive ids. It ends where the next block begins.
struct IdBlock {
  std::uint64_t first_sequence = 0;
  std::uint64_t first_id = 0;
};

class IdMap {
 public:
  /// Appends a block, which replaces any blocks that begin at or after its first sequence.
  /// Requires: the block's first id is greater than the ids of all earlier sequences.
  void Add(const IdBlock& block);
  void RemoveOldest() { blocks_.erase(blocks_.begin()); }

  [[nodiscard]] std::uint64_t IdOf(std::uint64_t sequence) const;
  /// Returns the last sequence whose id is not greater than `id`, or zero if there is none. The
  /// newest block has no end, so the result may be a sequence that has not been used yet.
  [[nodiscard]] std::uint64_t SequenceAtOrBefore(std::uint64_t id) const;
  /// Returns the sequence between 1 and `last` that has this id.
  [[nodiscard]] std::optional<std::uint64_t> Find(std::uint64_t id, std::uint64_t last) const;

  [[nodiscard]] const std::vector<IdBlock>& blocks() const { return blocks_; }

 private:
  std::vector<IdBlock> blocks_;
};

}  // namespace sluice::core
