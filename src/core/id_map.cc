// SPDX-License-Identifier: Apache-2.0
#include "core/id_map.h"

#include <algorithm>
#include <iterator>

namespace sluice::core {

void IdMap::Add(const IdBlock& block) {
  while (!blocks_.empty() && blocks_.back().first_sequence >= block.first_sequence) {
    blocks_.pop_back();
  }
  blocks_.push_back(block);
}

std::uint64_t IdMap::IdOf(std::uint64_t sequence) const {
  const auto next = std::ranges::upper_bound(blocks_, sequence, {}, &IdBlock::first_sequence);
  const IdBlock block = next == blocks_.begin() ? IdBlock{} : *std::prev(next);
  return block.first_id + (sequence - block.first_sequence);
}

std::uint64_t IdMap::SequenceAtOrBefore(std::uint64_t id) const {
  const auto next = std::ranges::upper_bound(blocks_, id, {}, &IdBlock::first_id);
  const IdBlock block = next == blocks_.begin() ? IdBlock{} : *std::prev(next);
  const std::uint64_t sequence = block.first_sequence + (id - block.first_id);
  return next == blocks_.end() ? sequence : std::min(sequence, next->first_sequence - 1);
}

std::optional<std::uint64_t> IdMap::Find(std::uint64_t id, std::uint64_t last) const {
  const std::uint64_t sequence = SequenceAtOrBefore(id);
  if (sequence == 0 || sequence > last || IdOf(sequence) != id) return std::nullopt;
  return sequence;
}

}  // namespace sluice::core
