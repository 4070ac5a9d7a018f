// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the latest items of many resources, within limits for each resource and a limit for all
// resources together. The oldest item is evicted first, so idle resources make room for busy
// resources.
//
// Threading: one thread.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <utility>

#include "core/incarnation.h"

namespace sluice::core {

struct RecentLimits {
  std::size_t count_each = std::numeric_limits<std::size_t>::max();
  /// The limit on the bytes of one resource. Its latest item is kept even if it exceeds this limit.
  std::size_t bytes_each = std::numeric_limits<std::size_t>::max();
  std::size_t bytes_total = 0;
};

template <typename Item>
class RecentItems {
 public:
  struct Entry {
    Item item;
    std::size_t bytes = 0;
    std::uint64_t order = 0;
  };

  explicit RecentItems(const RecentLimits& limits) : limits_(limits) {}

  /// Adds an item. `bytes` is the size of the memory that the item points to.
  void Add(Incarnation resource, Item item, std::size_t bytes) {
    bytes += sizeof(Entry);
    List& list = lists_[resource];
    if (list.entries.empty()) by_oldest_.emplace(next_order_, resource);
    list.entries.push_back({std::move(item), bytes, next_order_++});
    list.bytes += bytes;
    bytes_ += bytes;
    while (list.entries.size() > 1 &&
           (list.entries.size() > limits_.count_each || list.bytes > limits_.bytes_each)) {
      EvictOldest(resource);
    }
    while (bytes_ > limits_.bytes_total) EvictOldest(by_oldest_.begin()->second);
  }

  void Erase(Incarnation resource) {
    while (lists_.contains(resource)) EvictOldest(resource);
  }

  /// Returns the resource's entries, oldest first, or null if it has none. The pointer is valid
  /// until the next change.
  [[nodiscard]] const std::deque<Entry>* Find(Incarnation resource) const {
    const auto found = lists_.find(resource);
    return found == lists_.end() ? nullptr : &found->second.entries;
  }

 private:
  struct List {
    std::deque<Entry> entries;
    std::size_t bytes = 0;
  };

  void EvictOldest(Incarnation resource) {
    List& list = lists_.at(resource);
    auto place = by_oldest_.extract(list.entries.front().order);
    list.bytes -= list.entries.front().bytes;
    bytes_ -= list.entries.front().bytes;
    list.entries.pop_front();
    if (list.entries.empty()) {
      lists_.erase(resource);
      return;
    }
    place.key() = list.entries.front().order;
    by_oldest_.insert(std::move(place));
  }

  RecentLimits limits_;
  std::map<Incarnation, List> lists_;
  /// The resources, keyed by the `order` of their oldest entry.
  std::map<std::uint64_t, Incarnation> by_oldest_;
  std::uint64_t next_order_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace sluice::core
