// SPDX-License-Identifier: Apache-2.0
#pragma once

// Weak handles to the objects of one thread, which other threads may keep indefinitely. A token
// resolves to its object while that exists, and to null afterwards.
//
// Threading: the table belongs to one thread; tokens are plain values.
// Ownership: callers own the objects, and remove them before destroying them.

#include <cstddef>
#include <cstdint>
#include <vector>

namespace sluice::net {

/// The default token resolves to null.
struct Token {
  std::uint32_t index = 0;
  std::uint32_t generation = 0;
};

template <typename T>
class TokenTable {
 public:
  [[nodiscard]] Token Add(T* object) {
    if (free_.empty()) {
      free_.push_back(static_cast<std::uint32_t>(entries_.size()));
      entries_.emplace_back();
    }
    const std::uint32_t index = free_.back();
    free_.pop_back();
    entries_[index].object = object;
    return {index, entries_[index].generation};
  }

  [[nodiscard]] T* Find(Token token) const {
    if (token.index >= entries_.size()) return nullptr;
    const Entry& entry = entries_[token.index];
    return entry.generation == token.generation ? entry.object : nullptr;
  }

  void Remove(Token token) {
    if (Find(token) == nullptr) return;
    Entry& entry = entries_[token.index];
    entry.object = nullptr;
    if (++entry.generation == 0) entry.generation = 1;
    free_.push_back(token.index);
  }

 private:
  struct Entry {
    T* object = nullptr;
    std::uint32_t generation = 1;
  };

  std::vector<Entry> entries_;
  std::vector<std::uint32_t> free_;
};

}  // namespace sluice::net
