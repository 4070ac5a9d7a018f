// SPDX-License-Identifier: Apache-2.0
#pragma once

// The latest items of many resources, within limits for each resource and for all together. The
// oldest item is evicted first, so idle resources make room for busy ones.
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
  std::size_t bytes_each =
      std::numeric_limits<std::size_t>::max();  // the latest item may exceed it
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

  /// `bytes`: the memory that the item refers to.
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

  /// Oldest first, and never empty; null: none. Valid until the next change.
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
  std::map<std::uint64_t, Incarnation> by_oldest_;  // each list, by the order of its first entry
  std::uint64_t next_order_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace sluice::core
