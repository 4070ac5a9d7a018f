// SPDX-License-Identifier: Apache-2.0
#pragma once

// Messages that have arrived and were not taken, in their order. Taking all at once does not copy
// them.
//
// Threading: requires the lock of the caller.

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "sluice/gcp/delivery.h"

namespace sluice::gcp {

class Inbox {
 public:
  /// Makes room for `count` more.
  void Reserve(std::size_t count) { messages_.reserve(messages_.size() + count); }
  void Add(Delivery delivery) { messages_.push_back(std::move(delivery)); }

  [[nodiscard]] std::size_t size() const { return messages_.size() - begin_; }
  [[nodiscard]] bool empty() const { return size() == 0; }

  /// Requires: it is not empty.
  Delivery TakeOne() {
    Delivery first = std::move(messages_[begin_]);
    Drop(1);
    return first;
  }
  std::vector<Delivery> Take(std::size_t count_max) {
    const std::size_t count = std::min(count_max, size());
    if (count == messages_.size()) return std::exchange(messages_, {});
    const auto from = messages_.begin() + static_cast<std::ptrdiff_t>(begin_);
    std::vector<Delivery> taken;
    taken.reserve(count);
    std::move(from, from + static_cast<std::ptrdiff_t>(count), std::back_inserter(taken));
    Drop(count);
    return taken;
  }

 private:
  void Drop(std::size_t count) {
    begin_ += count;
    if (begin_ * 2 < messages_.size()) return;  // moving the rest would cost more than was taken
    messages_.erase(messages_.begin(), messages_.begin() + static_cast<std::ptrdiff_t>(begin_));
    begin_ = 0;
  }

  std::vector<Delivery> messages_;
  std::size_t begin_ = 0;  // those before it were taken
};

}  // namespace sluice::gcp
