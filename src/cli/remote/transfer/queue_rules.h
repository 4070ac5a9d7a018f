// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the settings of a queue mean for the tasks that are exported from it or imported into it.
// They come from the public API alone.
//
// Immutable; any thread.

#include <optional>
#include <string>

#include "core/tasks/target.h"
#include "google/cloud/tasks/v2/queue.pb.h"
#include "google/cloud/tasks/v2/task.pb.h"

namespace sluice::cli {

class QueueRules {
 public:
  explicit QueueRules(const google::cloud::tasks::v2::Queue& queue);

  [[nodiscard]] bool is_running() const { return is_running_; }
  /// Whether the queue signs all of its HTTP tasks.
  [[nodiscard]] bool signs_tasks() const;
  /// Whether the queue replaces the URL, method, routing or a header of its tasks' requests.
  [[nodiscard]] bool overrides_requests() const { return overrides_requests_; }

  /// The task's `Sluice-Key`, or else its destination.
  [[nodiscard]] std::string KeyOf(const google::cloud::tasks::v2::Task& task) const;

  /// The queue sends the tasks of one group in the order of their creation. The group is the key in
  /// an `ordered` queue, and the whole queue if its concurrency is 1. Other queues have no groups.
  [[nodiscard]] std::optional<std::string> OrderGroupOf(
      const google::cloud::tasks::v2::Task& task) const;

 private:
  core::QueueTargets targets_;  // only the parts that decide keys and options
  bool is_running_;
  bool is_serial_;
  bool is_ordered_;
  bool overrides_requests_;
};

}  // namespace sluice::cli
