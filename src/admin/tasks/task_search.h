// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds a task by its name, and explains why it is waiting or how it ended. Several tasks can have
// had the same name. A task that is still in the queue takes precedence. If there is none, the
// search takes the latest task of that name among the dead letters, the recently completed tasks
// and the history.
//
// Threading: `respond` runs on the worker (a shared thread pool).
// Ownership: the engine and the worker must stay alive until the response is sent.
// Failure: errors are sent to the client as JSON responses.

#include "admin/explain/response.h"
#include "admin/json_response.h"
#include "base/names.h"
#include "engine/engine.h"
#include "env/executor.h"

namespace sluice::admin {

void FindAndExplainTask(const TaskName& name, ResponseAccess responses, bool shows_request,
                        engine::Engine& engine, env::Executor& worker, const Respond& respond);

}  // namespace sluice::admin
