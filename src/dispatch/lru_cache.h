// SPDX-License-Identifier: Apache-2.0
#pragma once

// A map of limited size with string keys, which evicts the least recently used entry.
//
// Threading: only one thread at a time may use a cache.

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace sluice::dispatch {

template <typename Value>
class LruCache {
 public:
  /// Requires: `size_max` is not zero.
  explicit LruCache(std::size_t size_max) : size_max_(size_max) {}
  LruCache(const LruCache&) = delete;
  LruCache& operator=(const LruCache&) = delete;

  /// Returns the value of `key`, or null. The value is valid until the next insertion.
  Value* Find(std::string_view key) {
    const auto found = index_.find(key);
    if (found == index_.end()) return nullptr;
    entries_.splice(entries_.begin(), entries_, found->second);
    return &found->second->second;
  }

  /// Like Find, but inserts a default value if there is none.
  Value& operator[](std::string_view key) {
    if (Value* const found = Find(key)) return *found;
    if (entries_.size() >= size_max_) {
      index_.erase(entries_.back().first);
      entries_.pop_back();
    }
    Entry& entry = entries_.emplace_front(key, Value());
    index_.emplace(entry.first, entries_.begin());
    return entry.second;
  }

  void Clear() {
    index_.clear();
    entries_.clear();
  }

  [[nodiscard]] std::size_t size() const { return entries_.size(); }

 private:
  using Entry = std::pair<std::string, Value>;

  const std::size_t size_max_;
  std::list<Entry> entries_;  // ordered from the most to the least recently used
  std::unordered_map<std::string_view, typename std::list<Entry>::iterator> index_;
};

}  // namespace sluice::dispatch
