// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue of payloads to send, consumed in parts of any size. The common case of a single payload
// needs no allocation.
//
// Threading: one thread.

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "net/output.h"
#include "net/payload.h"

namespace sluice::net {

class PayloadQueue {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  /// A payload stays in memory until its last byte is consumed.
  [[nodiscard]] std::size_t held_bytes() const { return size_ + offset_; }

  void Push(Payload payload) {
    if (payload.size == 0) return;
    size_ += payload.size;
    if (first_.size == 0) {
      first_ = std::move(payload);
    } else {
      more_.push_back(std::move(payload));
    }
  }

  /// Moves the next `size` bytes to the output. Requires: size <= size().
  void MoveTo(Output* output, std::size_t size) {
    size_ -= size;
    while (size > 0) {
      const std::size_t part = std::min(size, first_.size - offset_);
      output->Add(first_, offset_, part);
      offset_ += part;
      size -= part;
      if (offset_ == first_.size) Next();
    }
  }

 private:
  void Next() {
    offset_ = 0;
    if (more_at_ == more_.size()) {
      first_ = {};
      return;
    }
    first_ = std::move(more_[more_at_++]);
    if (more_at_ * 2 < more_.size()) return;
    more_.erase(more_.begin(), more_.begin() + static_cast<std::ptrdiff_t>(more_at_));
    more_at_ = 0;
  }

  Payload first_;
  std::size_t offset_ = 0;  // the consumed bytes of `first_`
  std::vector<Payload> more_;
  std::size_t more_at_ = 0;
  std::size_t size_ = 0;
};

}  // namespace sluice::net
