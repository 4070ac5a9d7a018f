// SPDX-License-Identifier: Apache-2.0
#pragma once

// Blocking calls of the engine, for the start, a reload, or an admin call on its own thread.
//
// Threading: any thread except the lane.
// Failure: DEADLINE_EXCEEDED if the engine does not reply in time; a late reply is ignored.

#include <vector>

#include "engine/engine.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::config {

/// For the commands that create or change a declared resource.
inline constexpr Duration kDeclarationWaitMax = absl::Seconds(60);

/// Returns the replies in the order of the commands. Submits all commands before it waits, so that
/// they share commits. `wait_max` is real time.
std::vector<engine::Reply> CallAll(engine::Engine& engine, std::vector<engine::Command> commands,
                                   Duration wait_max);

engine::Reply Call(engine::Engine& engine, engine::Command command, Duration wait_max);

}  // namespace sluice::config
