// SPDX-License-Identifier: Apache-2.0
#pragma once

// POST /admin/v1/tasks:list: tasks of a queue in the order of their creation, filtered, each with
// the reasons why it waits; or those that last completed, the latest first.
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

#include "admin/explain/response.h"
#include "admin/explain/task.h"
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

struct TaskListRequest {
  QueueName queue;
  TextFilter filter;  // of the id or the URL
  std::optional<TaskState> state;
  std::string key;  // empty: any
  std::size_t page_size = kTaskPageDefault;
  core::Sequence after = 0;  // for completed tasks, the number of rows on earlier pages
  ResponseAccess responses = ResponseAccess::kDenied;

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<TaskListRequest> Parse(std::string_view body);
};

void ListTasks(std::string_view body, engine::Engine& engine, env::Executor& worker,
               const Respond& respond, ResponseAccess responses = ResponseAccess::kDenied);

}  // namespace sluice::admin
