// SPDX-License-Identifier: Apache-2.0
#pragma once

// Indexes the operations of all locations by name and by end time. Only their names, end times and
// sizes are in memory.
//
// Threading: one thread. Failure: a broken precondition ends the process.

#include <array>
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

  /// Operations that share their limits. Ordered batches have a pool of their own, because a sink
  /// can send thousands in a second, and must not displace the operations of other clients.
  struct Pool {
    absl::btree_set<Key> by_end;
    std::uint64_t bytes = 0;
  };

  /// Returns how much an operation adds to the bytes of its pool.
  [[nodiscard]] static std::uint64_t BytesOf(const Operation& operation);

  void Insert(const Operation& operation);
  void Erase(const Key& key);

  [[nodiscard]] bool Contains(const OperationName& name) const { return sizes_.contains(name); }
  [[nodiscard]] const Pool& PoolOf(const OperationName& name) const;
  /// Returns the oldest operation of both pools, or null if the index is empty.
  [[nodiscard]] const Key* Oldest() const;

 private:
  absl::btree_map<OperationName, std::uint64_t> sizes_;  // in bytes
  std::array<Pool, 2> pools_;
};

}  // namespace sluice::core
