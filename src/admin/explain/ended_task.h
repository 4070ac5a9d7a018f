// SPDX-License-Identifier: Apache-2.0
#pragma once

// Presents tasks that have ended: dead letters, the last completed tasks, and the history.
//
// Pure functions; any thread.

#include "admin/explain/response.h"
#include "base/names.h"
#include "core/tasks/model.h"
#include "core/tasks/state/activity.h"
#include "engine/history_query.h"
#include "responses/tasks.h"
#include "sluice/time.h"

namespace sluice::admin {

/// A row of dead-letters:list. `is_full`: with the request's headers and body.
[[nodiscard]] responses::DeadLetter DeadLetterResponse(const QueueName& queue,
                                                       const core::DeadLetter& letter, bool is_full,
                                                       ResponseAccess responses);

/// The explanation of the task that became `letter`.
[[nodiscard]] responses::Task ExplainDeadLetter(const QueueName& queue,
                                                const core::DeadLetter& letter, Time now,
                                                ResponseAccess responses);

[[nodiscard]] responses::Task CompletedTaskResponse(const QueueName& queue,
                                                    const core::CompletedTask& task);

/// In the order of core::TaskEnd.
inline constexpr std::string_view kTaskOutcomes = "COMPLETED|DELETED|PURGED|EXPIRED|EXHAUSTED";

/// `is_full`: with the headers and the body of a kept request.
[[nodiscard]] responses::Task FinishedTaskResponse(const engine::HistoryRow& row,
                                                   bool is_full = false);

}  // namespace sluice::admin
