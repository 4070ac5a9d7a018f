// SPDX-License-Identifier: Apache-2.0
#pragma once

// Indexes the operations of all locations by name and by end time. Only their names, end times and
// sizes are in memory.
//
// Threading: one thread. Failure: a broken precondition ends the process.

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/operation_name.h"
#include "core/tasks/operation.h"
#include "sluice/time.h"

namespace sluice::core {

class OperationIndex {
 public:
  using Key = std::pair<Time, OperationName>;  // sorts operations by end time

  /// Returns how much an operation adds to bytes().
  [[nodiscard]] static std::uint64_t BytesOf(const Operation& operation);

  void Insert(const Operation& operation);
  void Erase(const Key& key);

  [[nodiscard]] bool Contains(const OperationName& name) const { return sizes_.contains(name); }
  [[nodiscard]] std::size_t size() const { return sizes_.size(); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Returns null if the index is empty.
  [[nodiscard]] const Key* Oldest() const { return by_end_.empty() ? nullptr : &*by_end_.begin(); }

 private:
  absl::btree_map<OperationName, std::uint64_t> sizes_;  // in bytes
  absl::btree_set<Key> by_end_;
  std::uint64_t bytes_ = 0;
};

}  // namespace sluice::core
