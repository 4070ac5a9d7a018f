// SPDX-License-Identifier: Apache-2.0
#pragma once

// Presents tasks that have ended: dead letters, and the last completed tasks of a queue.
//
// Pure functions; any thread.

#include <nlohmann/json_fwd.hpp>

#include "admin/explain/response.h"
#include "base/names.h"
#include "core/tasks/activity.h"
#include "core/tasks/model.h"
#include "sluice/time.h"

namespace sluice::admin {

/// A row of dead-letters:list. `is_full`: with the request's headers and body.
[[nodiscard]] nlohmann::json LetterToJson(const QueueName& queue, const core::DeadLetter& letter,
                                          bool is_full, ResponseAccess responses);

/// The explanation of the task that became `letter`.
[[nodiscard]] nlohmann::json ExplainDeadLetter(const QueueName& queue,
                                               const core::DeadLetter& letter, Time now,
                                               ResponseAccess responses);

[[nodiscard]] nlohmann::json CompletedTaskToJson(const QueueName& queue,
                                                 const core::CompletedTask& task);

}  // namespace sluice::admin
