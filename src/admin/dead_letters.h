// SPDX-License-Identifier: Apache-2.0
#pragma once

// Dead letters in the admin API: list, group, redrive, delete. A request is executed in small
// steps, each a separate command, so that other calls are served in between. Each step is durable
// before the next one begins. A request redrives no task twice, even if it fails again in the
// meantime.
//
// Threading: any thread. Ownership: engine and worker outlive the response.

#include "admin/dead_letter_request.h"
#include "admin/json_response.h"
#include "env/executor.h"

namespace sluice::engine {
class Engine;
}  // namespace sluice::engine

namespace sluice::admin {

/// Calls `respond` once, on `worker`.
void RunDeadLetters(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                    const Respond& respond);

}  // namespace sluice::admin
