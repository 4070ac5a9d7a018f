// SPDX-License-Identifier: Apache-2.0
#pragma once

// Warns when a Sluice-* header probably does not do what the client intended.
//
// Threading: one thread. Failure: none.

#include <string_view>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Checks the headers of a new task. `why_keys_are_ignored` is empty if the queue uses the task's
/// key.
void WarnOfTaskHeaders(MachineState& state, QueueRuntime& queue, const HttpRequest& request,
                       std::string_view why_keys_are_ignored);

/// Checks the header overrides of a new or updated queue. `before` has its previous overrides.
void WarnOfOverrides(MachineState& state, const QueueTargets& before, const Queue& after);

}  // namespace sluice::core
