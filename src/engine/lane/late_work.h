// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether new work has waited so long that carrying it out would do harm. A client that has
// stopped waiting sends its call again, so the late call would create a duplicate. It would also
// take time from the calls that can still succeed.
//
// The rule covers only CreateTask, CreateTasks and Publish. Other commands are harmless to repeat,
// or free resources, as an acknowledgement does. A publish with an ordering key is never left out,
// because a later message of its key may already be on its way.
//
// Threading: any thread may call the function.

#include "engine/commands.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"

namespace sluice::engine {

/// Returns OK if the command should run, which it always does within a second of its arrival.
/// Errors: DEADLINE_EXCEEDED if the call's deadline has passed. CANCELLED if the client has left,
/// unless it left within a second, as clients do that never read the response. RESOURCE_EXHAUSTED
/// if less than a second and less than a tenth of the deadline is left.
Status CheckNotTooLate(const Command& command, env::MonotonicTime now);

}  // namespace sluice::engine
