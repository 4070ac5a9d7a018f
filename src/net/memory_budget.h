// SPDX-License-Identifier: Apache-2.0
#pragma once

// One memory budget for all inbound and outbound data. Connections, and calls that outlive their
// connection, account for what they hold. They check the budget before starting new work, but
// existing memory is always counted, so usage can briefly exceed the maximum by one message or
// response per thread.
//
// The budget isolates clients from each other. The fair share is three quarters of the budget,
// divided by the number of holders plus one. Only holders above it are limited:
//
// - tight (seven eighths used): their new calls and large incomplete messages are rejected;
// - exceeded: their connections are closed, largest first (worker.h).
//
// The last eighth is reserved for the other holders, which are not affected.
//
// Threading: a budget is thread-safe; a share is used by one thread at a time.
// Ownership: the budget outlives its shares.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace sluice::net {

class MemoryBudget {
 public:
  /// Gets the address of a peer, on any thread. It must not block.
  using OnClosed = std::function<void(const std::string&)>;

  explicit MemoryBudget(std::size_t bytes_max, OnClosed on_closed = nullptr)
      : bytes_max_(bytes_max), on_closed_(std::move(on_closed)) {}
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;

  [[nodiscard]] std::size_t bytes_max() const { return bytes_max_; }
  [[nodiscard]] std::size_t used() const { return used_.load(std::memory_order_relaxed); }
  [[nodiscard]] bool IsTight() const { return used() >= bytes_max_ - bytes_max_ / 8; }
  [[nodiscard]] bool IsExceeded() const { return used() > bytes_max_; }
  [[nodiscard]] std::size_t room() const { return bytes_max_ - std::min(used(), bytes_max_); }

  [[nodiscard]] std::size_t fair_share() const {
    return bytes_max_ / 4 * 3 / (holders_.load(std::memory_order_relaxed) + 1);
  }
  /// Whether a holder of `bytes` should start no new work.
  [[nodiscard]] bool IsTightFor(std::size_t bytes) const {
    return IsTight() && bytes > fair_share();
  }

  /// Reports that a connection or stream of this peer is closed to free its memory.
  void ReportClosed(const std::string& peer) {
    ++closed_;
    if (on_closed_) on_closed_(peer);
  }
  [[nodiscard]] std::int64_t closed() const { return closed_; }

 private:
  friend class MemoryShare;

  const std::size_t bytes_max_;
  const OnClosed on_closed_;
  std::atomic<std::int64_t> closed_{0};
  std::atomic<std::size_t> used_{0};
  std::atomic<std::size_t> holders_{0};  // shares that are not empty
};

/// One holder's part of a budget; released on destruction.
class MemoryShare {
 public:
  explicit MemoryShare(MemoryBudget* budget) : budget_(budget) {}
  MemoryShare(const MemoryShare&) = delete;
  MemoryShare& operator=(const MemoryShare&) = delete;
  ~MemoryShare() { Set(0); }

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] MemoryBudget& budget() const { return *budget_; }
  /// Replaces the charged amount.
  void Set(std::size_t bytes) {
    if (bytes == bytes_) return;
    if (bytes_ == 0) budget_->holders_.fetch_add(1, std::memory_order_relaxed);
    if (bytes == 0) budget_->holders_.fetch_sub(1, std::memory_order_relaxed);
    // A decrease wraps around to the correct unsigned sum.
    budget_->used_.fetch_add(bytes - std::exchange(bytes_, bytes), std::memory_order_relaxed);
  }

 private:
  MemoryBudget* const budget_;
  std::size_t bytes_ = 0;
};

}  // namespace sluice::net
