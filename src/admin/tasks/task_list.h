// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/tasks:list. It lists the tasks of a queue that match the request, in
// the order of their creation, each with the reasons why it is waiting. If the request asks for the
// state COMPLETED, it lists the recently completed tasks instead, newest first.
//
// One call reads only a bounded number of tasks, on the threads that the engine has for reading the
// store. A page can therefore be short or even empty without being the last page.
//
// Threading: `respond` runs on the worker (a shared thread pool). If the request is invalid,
// `respond` runs immediately on the calling thread.
// Ownership: the engine and the worker must stay alive until the response is sent.
// Failure: errors are sent to the client as JSON responses.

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
/// The number of tasks after which one call stops reading.
inline constexpr std::size_t kTasksReadMax = 5000;

struct TaskListRequest {
  QueueName queue;
  TextFilter filter;  // Matched against the task's id and its URL.
  std::optional<TaskState> state;
  std::string key;  // Empty means any key.
  std::size_t page_size = kTaskPageDefault;
  /// The sequence number after which the page begins. When completed tasks are listed, this is the
  /// number of rows on earlier pages instead.
  core::Sequence after = 0;
  ResponseAccess responses = ResponseAccess::kDenied;

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<TaskListRequest> Parse(std::string_view body);
};

void ListTasks(std::string_view body, engine::Engine& engine, env::Executor& worker,
               const Respond& respond, ResponseAccess responses = ResponseAccess::kDenied);

}  // namespace sluice::admin
