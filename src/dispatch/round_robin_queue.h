// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue in which keys take turns. The items of one key keep their order.
//
// Threading: only one thread at a time may use a queue.

#include <cstddef>
#include <deque>
#include <list>
#include <utility>

#include "absl/container/flat_hash_map.h"

namespace sluice::dispatch {

template <typename Item>
class RoundRobinQueue {
 public:
  void Push(std::size_t key, Item item) {
    std::list<Item>& items = by_key_[key];
    if (items.empty()) turns_.push_back(key);
    items.push_back(std::move(item));
  }

  /// Requires: the queue is not empty.
  Item Pop() {
    const auto next = by_key_.find(turns_.front());
    turns_.pop_front();
    Item item = std::move(next->second.front());
    next->second.pop_front();
    if (next->second.empty()) {
      by_key_.erase(next);
    } else {
      turns_.push_back(next->first);
    }
    return item;
  }

  [[nodiscard]] bool empty() const { return turns_.empty(); }

 private:
  absl::flat_hash_map<std::size_t, std::list<Item>> by_key_;
  std::deque<std::size_t> turns_;
};

}  // namespace sluice::dispatch
