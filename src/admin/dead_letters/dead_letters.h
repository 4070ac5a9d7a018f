// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lists, groups, redrives and deletes the dead letters of a queue for the admin API. A request runs
// in small steps, each a separate command, so that other calls are served in between. Each step is
// durable before the next one begins. A request never redrives a task twice, even if the task fails
// again in the meantime.
//
// Threading: any thread may start a request.
// Ownership: the engine and the worker (a shared thread pool) must stay alive until the response is
// sent.

#include "admin/dead_letters/dead_letter_request.h"
#include "admin/json_response.h"
#include "env/executor.h"

namespace sluice::engine {
class Engine;
}  // namespace sluice::engine

namespace sluice::admin {

/// Runs the request, and calls `respond` exactly once, on `worker`.
void RunDeadLetters(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                    const Respond& respond);

}  // namespace sluice::admin
