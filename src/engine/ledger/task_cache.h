// SPDX-License-Identifier: Apache-2.0
#pragma once

// A cache of decoded tasks, bounded by bytes; the least recently used task is evicted first. The
// ledger updates it at every write, so it never has a stale task.
//
// Threading: only the lane's thread uses it.

#include <cstdint>
#include <list>

#include "absl/container/flat_hash_map.h"
#include "core/tasks/model.h"

namespace sluice::engine {

class TaskCache {
 public:
  explicit TaskCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns null if the task is not cached. The pointer is valid until the next call of a
  /// non-const method.
  const core::Task* Find(core::Incarnation queue, core::Sequence sequence);
  void Put(core::Incarnation queue, const core::Task& task);
  /// Whether caching a new task would evict an older task of the same queue that has not been
  /// attempted yet. That older task will be needed first, so the new task is not worth caching.
  [[nodiscard]] bool IsFullOfBacklog(core::Incarnation queue) const;
  void Erase(core::Incarnation queue, core::Sequence sequence);

  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct Key {
    core::Incarnation queue;
    core::Sequence sequence;
    friend bool operator==(const Key&, const Key&) = default;
    template <typename H>
    friend H AbslHashValue(H h, const Key& k) {
      return H::combine(std::move(h), k.queue, k.sequence);
    }
  };
  struct Row {
    Key key;
    core::Task task;
    std::size_t bytes;
  };

  void EvictTo(std::size_t bytes_max);

  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::list<Row> rows_;  // most recently used first
  absl::flat_hash_map<Key, std::list<Row>::iterator> index_;
};

}  // namespace sluice::engine
