// SPDX-License-Identifier: Apache-2.0
#pragma once

// The request that creates the task of a record. A record that is a serialized task stays bytes on
// its way to the service; others become a message, whose memory is reused.
//
// Threading: one thread.

#include <google/cloud/tasks/v2/cloudtasks.pb.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/sink/queue_destination.h"
#include "sluice/sink/record_mapper.h"
#include "sluice/sink/task_creator.h"
#include "sluice/status.h"

namespace sluice::sink {

class TaskRequest {
 public:
  void SetQueue(const QueueDestination& queue);
  /// Requires: SetQueue was called.
  [[nodiscard]] const QueueDestination& queue() const { return *queue_; }

  /// Takes the task of a record. False: the mapper skips it. Errors: those of the mapper, and
  /// INVALID_ARGUMENT for text that is not UTF-8.
  [[nodiscard]] StatusOr<bool> Read(RecordMapper& mapper, const AnyRecord& record);
  /// Takes a task that is built already, and empties `task`. Errors: as above.
  [[nodiscard]] Status Take(google::cloud::tasks::v2::Task& task);

  /// The name that the mapper gave the task.
  [[nodiscard]] const std::string& given_name() const { return request_.task().name(); }
  void SetName(std::string_view name);
  [[nodiscard]] bool is_named() const { return is_named_; }

  [[nodiscard]] StatusOr<std::unique_ptr<PendingCreate>> SendTo(TaskCreator& creator,
                                                                CreateDone done) const;

  /// The size of the serialized task.
  [[nodiscard]] std::size_t task_bytes() const;
  /// The task for a handler; null if its bytes are not valid.
  [[nodiscard]] const google::cloud::tasks::v2::Task* ParsedTask();

  /// Keeps the queue and the memory.
  void Clear();

 private:
  std::optional<QueueDestination> queue_;
  google::cloud::tasks::v2::CreateTaskRequest request_;  // without a task if that is encoded
  std::string encoded_task_;
  bool is_encoded_ = false;
  bool is_named_ = false;
};

}  // namespace sluice::sink
