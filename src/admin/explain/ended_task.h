// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds the responses for tasks that have ended: dead letters, recently completed tasks, and
// entries of the history.
//
// Threading: the functions are pure, so any thread may call them.

#include "admin/explain/response.h"
#include "base/names.h"
#include "core/tasks/model.h"
#include "core/tasks/state/activity.h"
#include "engine/history_query.h"
#include "responses/tasks.h"
#include "sluice/time.h"

namespace sluice::admin {

/// Returns one row of `dead-letters:list`. If `is_full` is set, the row includes the headers and
/// body of the task's request.
[[nodiscard]] responses::DeadLetter DeadLetterResponse(const QueueName& queue,
                                                       const core::DeadLetter& letter, bool is_full,
                                                       ResponseAccess responses);

/// Returns the explanation of the task that became `letter`.
[[nodiscard]] responses::Task ExplainDeadLetter(const QueueName& queue,
                                                const core::DeadLetter& letter, Time now,
                                                ResponseAccess responses);

[[nodiscard]] responses::Task CompletedTaskResponse(const QueueName& queue,
                                                    const core::CompletedTask& task);

/// The names of the ways in which a task can end, in the order of core::TaskEnd.
inline constexpr std::string_view kTaskOutcomes = "COMPLETED|DELETED|PURGED|EXPIRED|EXHAUSTED";

/// Describes an entry of the history. If `is_full` is set and the history has kept the task's
/// request, the result includes its headers and body.
[[nodiscard]] responses::Task FinishedTaskResponse(const engine::HistoryRow& row,
                                                   bool is_full = false);

}  // namespace sluice::admin
