// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the history keeps of a finished task. The core produces entries, and the engine stores them
// (engine/ledger/task_history.h).
//
// Plain values; any thread.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/tasks/lifecycle/copies.h"
#include "core/tasks/model.h"

namespace sluice::core {

/// Why a task ended. The history stores these values.
enum class TaskEnd : std::uint8_t { kDone, kDeleted, kPurged, kExpired, kExhausted, kQueueDeleted };

/// Records that a task was replayed or redriven under another id. The history keeps this link, so
/// that a search for the original also finds the copy.
struct TaskCopy {
  Incarnation queue = 0;
  Time time;
  std::string original_id;
  std::string copy_id;
};

struct HistoryEntry {
  Incarnation queue = 0;
  TaskEnd end = TaskEnd::kDone;
  Time end_time;
  /// The number of tasks that a purge removed. A purge has a single entry for all of its tasks, in
  /// which the members below are not set.
  std::uint64_t purged_count = 0;

  Sequence sequence = 0;
  std::string task_id;
  std::string destination;
  std::string custom_key;  // empty if the task's key is its destination
  Time create_time;
  std::int32_t dispatch_count = 0;
  // The next three members describe the last attempt whose outcome is known. They are zero if the
  // task has no such attempt.
  std::int32_t http_status = 0;
  std::int32_t code = 0;  // google.rpc.Code
  Duration latency;
  std::shared_ptr<const TaskBody> body;  // null unless the queue keeps requests
  // The next three members determine the `webhook-id` with which the task was sent. If the task or
  // its queue sets that header, its value is used. Otherwise, the `webhook-id` of a signed task is
  // computed from the task's original id and creation time.
  std::string own_webhook_id = {};
  bool is_signed = false;
  std::optional<TaskOrigin> origin = std::nullopt;

  // The remaining members are not set in entries that were written before format 7.
  // Their URLs have a path only if the queue keeps requests.
  /// The first failed attempt and the latest ones, without their responses.
  std::vector<PastAttempt> failures = {};
  /// The URL of the successful attempt. To save space, it is empty if the URL follows from
  /// `destination` or `is_sent_as_created`.
  std::string sent_url = {};
  bool is_sent_as_created = false;  // whether the successful attempt went to the URL in `body`
  /// Whether the task was not retried because the queue's option `no-retry` lists the status of its
  /// last response.
  bool has_final_status = false;

  [[nodiscard]] const std::string& key() const {
    return custom_key.empty() ? destination : custom_key;
  }
  [[nodiscard]] bool is_copy() const { return task_id.find(kReplayMark) != std::string::npos; }
};

}  // namespace sluice::core
