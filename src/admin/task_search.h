// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains a task by its name, also after it has ended. A name can be used again, so a live task
// comes first, and then the latest of the dead letters, the last completed tasks and the history.
//
// Threading: `respond` runs on the worker. Ownership: engine and worker outlive the response.
// Failure: errors are JSON responses.

#include "admin/explain/response.h"
#include "admin/json_response.h"
#include "base/names.h"
#include "engine/engine.h"
#include "env/executor.h"

namespace sluice::admin {

void FindAndExplainTask(const TaskName& name, ResponseAccess responses, bool shows_request,
                        engine::Engine& engine, env::Executor& worker, const Respond& respond);

}  // namespace sluice::admin
