// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes a record that could not become a task because of its content. A FailedTaskHandler
// receives this description.
//
// Threading: a FailedTask is a value, but its queue and its task are valid only during the call of
// the handler. Copy them if you need them later.

#include <google/cloud/tasks/v2/task.pb.h>

#include <optional>
#include <string>
#include <string_view>

#include "sluice/sink/failure.h"
#include "sluice/sink/queue_destination.h"

namespace sluice::sink {

/// Describes the failure: the queue, the task as far as it was built, and the cause.
class FailedTask {
 public:
  /// `task` depends on the step that failed. It is null if the serializer failed. It is the task
  /// without a name if the task id extractor failed. It is the task as it was sent if the service
  /// refused it.
  FailedTask(const QueueDestination& destination, const google::cloud::tasks::v2::Task* task,
             std::string message, std::optional<Failure> cause)
      : destination_(&destination),
        task_(task),
        message_(std::move(message)),
        cause_(std::move(cause)) {}

  static constexpr std::string_view kConnector = "cloudtasks";
  [[nodiscard]] std::string_view connector() const { return kConnector; }
  [[nodiscard]] const QueueDestination& destination() const { return *destination_; }
  /// Returns the full name of the queue: projects/P/locations/L/queues/Q.
  [[nodiscard]] const std::string& destination_text() const { return destination_->path(); }
  [[nodiscard]] const google::cloud::tasks::v2::Task* task() const { return task_; }
  /// Returns the serialized task, or nullopt if no task was built.
  [[nodiscard]] std::optional<std::string> Payload() const;
  [[nodiscard]] const std::string& message() const { return message_; }
  [[nodiscard]] const std::optional<Failure>& cause() const { return cause_; }
  /// Returns a description for logs. It contains the size of the task, but not the task itself.
  [[nodiscard]] std::string ToString() const;

 private:
  const QueueDestination* destination_;
  const google::cloud::tasks::v2::Task* task_;
  std::string message_;
  std::optional<Failure> cause_;
};

}  // namespace sluice::sink
