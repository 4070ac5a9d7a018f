// SPDX-License-Identifier: Apache-2.0
#pragma once

// Selects the queue of each record.
//
// Threading: a resolver is called on the thread that calls the sink's writer.

#include "sluice/sink/queue_destination.h"
#include "sluice/sink/record_mapper.h"
#include "sluice/status.h"

namespace sluice::sink {

/// Implement this to distribute records over several queues. `Resolve` runs for each record, before
/// the serializer; it must be deterministic and fast.
template <typename T>
class DestinationResolver {
 public:
  virtual ~DestinationResolver() = default;
  /// Returns the queue of `record`. The pointer must stay valid until the next call. An error or a
  /// null pointer makes the writer fail, so that the program must restart from its last checkpoint
  /// (see host.h). That happens even if the serializer would have skipped the record.
  [[nodiscard]] virtual StatusOr<const QueueDestination*> Resolve(const T& record,
                                                                  const WriteContext& context) = 0;
  /// Returns the queue of all records if this is a FixedDestination, and null otherwise.
  [[nodiscard]] virtual const QueueDestination* fixed_queue() const { return nullptr; }
};

/// Sends all records to one queue.
template <typename T>
class FixedDestination final : public DestinationResolver<T> {
 public:
  explicit FixedDestination(QueueDestination queue) : queue_(std::move(queue)) {}
  [[nodiscard]] StatusOr<const QueueDestination*> Resolve(const T&, const WriteContext&) override {
    return &queue_;
  }
  [[nodiscard]] const QueueDestination* fixed_queue() const override { return &queue_; }

 private:
  QueueDestination queue_;
};

}  // namespace sluice::sink
