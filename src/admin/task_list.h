// SPDX-License-Identifier: Apache-2.0
#pragma once

// POST /admin/v1/tasks:list: tasks of a queue in the order of their creation, filtered, each with
// the reasons why it waits.
//
// One call reads a bounded number of tasks, on the threads that read for the engine. So a page can
// be short or empty without being the last.
//
// Threading: `respond` runs on the worker, or at once for an invalid request. Ownership: engine and
// worker outlive the response. Failure: errors are JSON responses.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "admin/json_response.h"
#include "admin/text_filter.h"
#include "base/names.h"
#include "core/tasks/types.h"
#include "engine/engine.h"
#include "env/executor.h"

namespace sluice::admin {

inline constexpr std::size_t kTaskPageDefault = 50;
inline constexpr std::size_t kTaskPageMax = 200;
/// Tasks that one call reads.
inline constexpr std::size_t kTasksReadMax = 5000;

enum class TaskState : std::uint8_t {
  kScheduled,  // its first attempt is due in the future
  kDue,        // waits for its first attempt
  kRetrying,   // waits for another attempt
  kInFlight,
};
/// By the record alone. An attempt that a crash interrupted counts as in flight until the next one.
[[nodiscard]] TaskState StateOf(const core::Task& task, Time now);

struct TaskListRequest {
  QueueName queue;
  TextFilter filter;  // of the id or the URL
  std::optional<TaskState> state;
  std::size_t page_size = kTaskPageDefault;
  core::Sequence after = 0;

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<TaskListRequest> Parse(std::string_view body);
};

void ListTasks(std::string_view body, engine::Engine& engine, env::Executor& worker,
               const Respond& respond);

}  // namespace sluice::admin
