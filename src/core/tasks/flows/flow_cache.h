// SPDX-License-Identifier: Apache-2.0
#pragma once

// An LRU cache that owns the flows (flow.h) of all queues. The exception is each queue's first
// flow, which the queue itself always keeps in memory. A flow with an open attempt or load is
// pinned: it is never evicted, and does not count towards the size of the cache.
//
// An evicted flow forgets its successes, and then waits behind all new keys of its host. So that a
// flood of new keys cannot do this to regular customers, their flows are in a protected segment
// (segmented LRU), which may take up to three quarters of the cache.
//
// Threading: one thread. Ownership: a reference to a flow is valid until the flow is removed.

#include <cstddef>
#include <list>

#include "base/invariants.h"
#include "core/tasks/flows/flow.h"

namespace sluice::core {

class FlowCache {
 public:
  Flow& Add(Flow flow);
  void Remove(const Flow& flow);

  /// Marks a flow as recently used, and pins or unpins it.
  void Touch(Flow& flow);

  /// Returns the flow to evict next if the cache exceeds `bytes_max`, and otherwise null.
  [[nodiscard]] Flow* FlowToEvict(std::size_t bytes_max, Time now);

  [[nodiscard]] std::size_t size() const {
    return pinned_.flows.size() + ordinary_.flows.size() + protected_.flows.size();
  }
  void Verify(Invariants& all) const;

 private:
  struct Segment {
    std::list<Flow> flows;  // the most recently used one is first
    std::size_t bytes = 0;
  };
  Segment& SegmentOf(const Flow& flow) {
    if (flow.cached_bytes == 0) return pinned_;
    return flow.is_protected ? protected_ : ordinary_;
  }

  Segment pinned_;
  Segment ordinary_;
  Segment protected_;
};

}  // namespace sluice::core
