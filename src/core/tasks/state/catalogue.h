// SPDX-License-Identifier: Apache-2.0
#pragma once

// Holds all queues, and finds them by name or by incarnation (an id that changes when a queue is
// deleted and created again). It also holds the reserved names of deleted queues. The catalogue
// does not write to the ledger; its callers do.
//
// Threading: one thread. Ownership: the catalogue owns the queues. A pointer to a queue is valid
// until the queue is passed to Remove.

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "base/names.h"
#include "core/tasks/state/queue_runtime.h"

namespace sluice::core {

class Catalogue {
 public:
  /// Returns null if there is no such queue.
  [[nodiscard]] const QueueRuntime* Find(const QueueName& name) const;
  [[nodiscard]] const QueueRuntime* Find(Incarnation incarnation) const;
  [[nodiscard]] std::size_t size() const { return by_name_.size(); }
  /// Returns all queues in name order. Loops over all queues use this, so that their results
  /// are deterministic.
  [[nodiscard]] const absl::btree_map<QueueName, const QueueRuntime*>& by_name() const {
    return by_name_;
  }
  [[nodiscard]] std::vector<Queue> List(const LocationName& parent, std::string_view after_id,
                                        std::size_t count_max) const;

  /// Requires: no other queue has the same name or incarnation.
  const QueueRuntime& Add(std::unique_ptr<QueueRuntime> queue);
  void Remove(const QueueRuntime& queue);

  [[nodiscard]] std::optional<Time> ReservedUntil(const QueueName& name) const;
  void Reserve(const QueueName& name, Time until);
  void Release(const QueueName& name);
  /// Returns when the next reservation ends, or InfiniteFuture if there are no reservations.
  [[nodiscard]] Time NextRelease() const;
  /// Returns the name whose reservation ends first, if it has ended by `now`. It does not release
  /// the name.
  [[nodiscard]] std::optional<QueueName> FirstEndedReservation(Time now) const;

 private:
  friend class QueueChange;
  static QueueRuntime& Mutable(const QueueRuntime& queue) {
    return const_cast<QueueRuntime&>(queue);  // safe, since `queues_` owns a non-const object
  }

  struct NameHash {
    std::size_t operator()(const QueueName& name) const;
  };

  absl::flat_hash_map<Incarnation, std::unique_ptr<QueueRuntime>> queues_;
  // The hash map serves lookups by name, and the tree serves iteration in name order.
  absl::flat_hash_map<QueueName, const QueueRuntime*, NameHash> index_;
  absl::btree_map<QueueName, const QueueRuntime*> by_name_;

  absl::btree_map<QueueName, Time> reserved_;
  absl::btree_set<std::pair<Time, QueueName>> reserved_by_end_;
};

}  // namespace sluice::core
