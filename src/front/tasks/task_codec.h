// SPDX-License-Identifier: Apache-2.0
#pragma once

// Validates tasks of both API versions and converts them to and from the model of the core. The
// core checks how far ahead a task is scheduled.
//
// Threading: thread-safe. Ownership: decoding moves strings out of its input.

#include <string>
#include <string_view>

#include "core/tasks/model.h"
#include "core/tasks/types.h"
#include "front/tasks/api.h"
#include "front/tasks/target_codec.h"
#include "sluice/status.h"

namespace sluice::front {

/// The limit on the size of a task, serialized as a message.
inline constexpr std::size_t kTaskBytesMax = 1'048'569;

/// Views have the same numbers in both versions.
[[nodiscard]] inline TaskView DecodeView(int view) {
  return view == tasks_v2::Task::FULL ? TaskView::kFull : TaskView::kBasic;
}

/// The task id in `task.name`; empty if it is not set.
/// Errors: INVALID_ARGUMENT, also for a task of another queue than `queue`.
template <typename Task>
StatusOr<std::string> DecodeTaskId(const Task& task, const QueueName& queue,
                                   std::string_view parent);

/// The task a client asks for, validated. `task` keeps its name and retry
/// settings. `parent` is the queue as named by the request.
/// Errors: INVALID_ARGUMENT naming the field.
template <typename Task>
StatusOr<core::NewTask> DecodeNewTask(Task& task, const QueueName& queue, std::string_view parent,
                                      const Compatibility& compatibility = {});

/// Refuses a task whose stored form is too large. `now` stands for an unset or
/// past schedule time, the service's defaults for unset retry settings. Errors: INVALID_ARGUMENT.
Status CheckTaskSize(const core::NewTask& task, std::string_view queue_name, Time now);
/// A cheap estimate: false if the task is certainly below kTaskBytesMax.
[[nodiscard]] bool MayExceedTaskSize(const core::NewTask& task, std::string_view queue_name);

/// Completes `out` after EncodeTarget. `name`: the full name of the task.
template <typename Task>
void EncodeTaskFields(std::string name, const core::Task& task, TaskView view, Task* out);
template <typename Task>
void EncodeTask(std::string name, const core::Task& task, TaskView view, Task* out);
/// Google responds to RunTask before it records the dispatch: removes its times from `task`.
template <typename Task>
void ClearDispatchTimes(Task* task) {
  task->mutable_last_attempt()->clear_dispatch_time();
  if (task->dispatch_count() == 1) task->clear_first_attempt();
}

/// EncodeTask for a new task in two steps. The first one encodes what is known before the engine
/// has the task, and allocates what the second one needs: arenas are slow for a second thread.
template <typename Task>
void BeginNewTask(const core::NewTask& task, std::string_view queue_name, TaskView view, Task* out);
template <typename Task>
void CompleteNewTask(const core::Task& task, TaskView view, Task* out);

/// The full name of a task.
[[nodiscard]] std::string FullTaskName(std::string_view queue_name, std::string_view task_id);

}  // namespace sluice::front
