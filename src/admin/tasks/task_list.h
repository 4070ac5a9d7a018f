// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/tasks:list. It lists the tasks of a queue that match the request, in
// the order of their creation, each with the reasons why it is waiting. If the request asks for the
// state COMPLETED, it lists the recently completed tasks instead, newest first.
//
// One call reads only a bounded number of tasks, on the threads that the engine has for reading the
// store. A page can therefore be short or even empty without being the last page.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "admin/explain/response.h"
#include "admin/explain/task.h"
#include "admin/steps.h"
#include "admin/text_filter.h"
#include "base/names.h"
#include "core/tasks/types.h"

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

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<TaskListRequest> Parse(std::string_view body);
};

AsyncResponse ListTasks(Steps& steps, std::string_view body,
                        ResponseAccess responses = ResponseAccess::kDenied);

}  // namespace sluice::admin
