// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a queue sends nothing: its status and statistics, its last failure, and the reasons
// why its next task waits.
//
// Threading: `respond` runs on the worker. Ownership: engine and worker outlive the response.
// Failure: errors are JSON responses.

#include "admin/explain/response.h"
#include "admin/json_response.h"
#include "base/names.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "responses/tasks.h"
#include "sluice/time.h"

namespace sluice::admin {

void ExplainQueue(const QueueName& name, engine::Engine& engine, env::Executor& worker,
                  const Respond& respond, ResponseAccess responses = ResponseAccess::kDenied);

[[nodiscard]] responses::Queue QueueResponse(const core::Queue& queue,
                                             const core::QueueStats& stats, Time now,
                                             ResponseAccess responses = ResponseAccess::kDenied);

}  // namespace sluice::admin
