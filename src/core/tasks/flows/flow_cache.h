// SPDX-License-Identifier: Apache-2.0
#pragma once

// An LRU cache that owns the flows (flow.h) of all queues. The exception is each queue's first
// flow, which the queue itself always keeps in memory. A flow with an open attempt or load is
// pinned: it is never evicted, and does not count towards the size of the cache.
//
// Threading: one thread. Ownership: a reference to a flow is valid until the flow is removed.

#include <cstddef>
#include <list>

#include "core/invariants.h"
#include "core/tasks/flows/flow.h"

namespace sluice::core {

class FlowCache {
 public:
  Flow& Add(Flow flow);
  void Remove(const Flow& flow);

  /// Marks a flow as recently used, and pins or unpins it.
  void Touch(Flow& flow);

  /// Returns the least recently used flow if the cache exceeds `bytes_max`, and otherwise null.
  [[nodiscard]] Flow* FlowToEvict(std::size_t bytes_max) {
    return evictable_bytes_ > bytes_max ? &evictable_.back() : nullptr;
  }

  [[nodiscard]] std::size_t size() const { return pinned_.size() + evictable_.size(); }
  void Verify(Invariants& all) const;

 private:
  std::list<Flow> pinned_;
  std::list<Flow> evictable_;  // the most recently used one is first
  std::size_t evictable_bytes_ = 0;
};

}  // namespace sluice::core
