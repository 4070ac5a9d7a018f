// SPDX-License-Identifier: Apache-2.0
#pragma once

// Warns of Sluice-* headers that do not have the effect that a client has probably intended.
//
// Threading: one thread. Failure: none.

#include <string_view>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// For a new task. `why_keys_are_ignored` is empty if its key is used.
void WarnOfTaskHeaders(MachineState& state, QueueRuntime& queue, const HttpRequest& request,
                       std::string_view why_keys_are_ignored);

/// For a new or updated queue, which had the overrides `before`.
void WarnOfOverrides(MachineState& state, const QueueTargets& before, const Queue& after);

}  // namespace sluice::core
