// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns records into tasks without knowing the type of the records. The writers use this interface;
// CloudTasksSink implements it with the resolver, the serializer and the task id extractor of the
// user.
//
// Threading: the task thread.

#include <google/cloud/tasks/v2/task.pb.h>

#include <optional>
#include <string>
#include <string_view>

#include "sluice/sink/queue_destination.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink {

struct HandlerContext;

/// Information of the host about the record that is being written.
struct WriteContext {
  std::optional<Time> timestamp;  // event time
  Time watermark = absl::InfinitePast();
  /// Another record follows at once, so their tasks may be sent together.
  bool has_next = false;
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
  /// The queue of the record, valid until the next call; null if the resolver returned null.
  [[nodiscard]] virtual StatusOr<const QueueDestination*> Resolve(const AnyRecord& record) = 0;
  /// Fills `task`, which is empty. Returns false to skip the record.
  [[nodiscard]] virtual StatusOr<bool> Serialize(const AnyRecord& record,
                                                 google::cloud::tasks::v2::Task& task) = 0;
  /// The serialized task of a record that is one already, without a name; it refers to the record.
  /// The at-least-once writer sends it as it is, and calls `Serialize` only if there is none.
  [[nodiscard]] virtual StatusOr<std::optional<std::string_view>> EncodedTask(
      const AnyRecord& /*record*/) {
    return std::optional<std::string_view>();
  }
  [[nodiscard]] virtual bool has_task_ids() const = 0;
  /// The deduplication key, if the extractor returned one.
  [[nodiscard]] virtual StatusOr<std::optional<std::string>> TaskKey(const AnyRecord& record) = 0;
  /// The queue of all records if it is fixed, else null. Calls no user code.
  [[nodiscard]] virtual const QueueDestination* fixed_queue() const = 0;
};

}  // namespace sluice::sink
