// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface through which writers turn records into tasks without knowing the record type. You
// rarely need to implement it: CloudTasksSink builds a mapper from your resolver, serializer and
// task id extractor.
//
// Threading: a mapper is called on the thread that calls the sink's writer.

#include <google/cloud/tasks/v2/task.pb.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "sluice/sink/queue_destination.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink {

struct HandlerContext;

/// Identifies a record to its host, for example by its position or by its primary key.
using RecordTag = std::variant<std::uint64_t, std::string>;

/// What the host (the program that runs the sink) knows about the record that is being written.
struct WriteContext {
  /// The time of the event that the record describes, if it has one.
  std::optional<Time> timestamp;
  Time watermark = absl::InfinitePast();
  /// Set this if you will write another record immediately. The writer may then hold this task back
  /// and send it together with the next.
  bool has_next = false;
  /// The at-least-once writer passes this to its ResultHooks.
  RecordTag tag = {};
};

/// A type-erased record. Only the mapper knows its type.
struct AnyRecord {
  const void* value = nullptr;
  WriteContext context;
};

/// Maps a record to its queue, its task and its deduplication key.
class RecordMapper {
 public:
  virtual ~RecordMapper() = default;

  /// Called once, before all other functions.
  [[nodiscard]] virtual Status Open(const HandlerContext& context) = 0;
  /// Returns the queue of the record, or null if the resolver returned null. The pointer stays
  /// valid until the next call.
  [[nodiscard]] virtual StatusOr<const QueueDestination*> Resolve(const AnyRecord& record) = 0;
  /// Fills `task`, which is empty. Returns false to skip the record.
  [[nodiscard]] virtual StatusOr<bool> Serialize(const AnyRecord& record,
                                                 google::cloud::tasks::v2::Task& task) = 0;
  /// Override this if records already are serialized tasks without a name. Return the bytes, which
  /// may point into the record, and the at-least-once writer sends them without parsing them. If
  /// you return nullopt, the writer calls `Serialize` instead.
  [[nodiscard]] virtual StatusOr<std::optional<std::string_view>> EncodedTask(
      const AnyRecord& /*record*/) {
    return std::optional<std::string_view>();
  }
  [[nodiscard]] virtual bool has_task_ids() const = 0;
  /// Returns the deduplication key of the record, or nullopt if the extractor returned none.
  /// Writers call this only if `has_task_ids` is true.
  [[nodiscard]] virtual StatusOr<std::optional<std::string>> TaskKey(const AnyRecord& record) = 0;
  /// Returns the queue of all records if it is fixed, and null otherwise. Calls no user code.
  [[nodiscard]] virtual const QueueDestination* fixed_queue() const = 0;
};

}  // namespace sluice::sink
