// SPDX-License-Identifier: Apache-2.0
#pragma once

// The allocator of a libnghttp2 session. It counts the session's memory for the budget: queued
// frames, streams, priorities and the tables of header compression.
//
// Threading: the thread of the session.
// Ownership: outlives the session.

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstddef>

namespace sluice::net {

class Http2Allocator {
 public:
  Http2Allocator();
  Http2Allocator(const Http2Allocator&) = delete;
  Http2Allocator& operator=(const Http2Allocator&) = delete;

  /// For the function that creates the session.
  [[nodiscard]] nghttp2_mem* functions() { return &functions_; }
  /// Call it when the session exists: its initial size is part of a connection's fixed amount.
  void SetBaseline() { baseline_bytes_ = bytes_; }
  /// What is allocated beyond the baseline.
  [[nodiscard]] std::size_t bytes() const { return bytes_ - std::min(bytes_, baseline_bytes_); }

 private:
  std::size_t bytes_ = 0;
  std::size_t baseline_bytes_ = 0;
  nghttp2_mem functions_;
};

}  // namespace sluice::net
