// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads dead letters in steps, between which the lane serves other commands. Only their heads are
// in memory, so a search by name, text or cause has to read them. A scan ends even if tasks keep
// failing: it omits those that were created after it began.
//
// Threading: any thread; the callbacks run on the worker, one at a time. Ownership: engine and
// worker outlive the callbacks. Failure: `done` gets the status of the command that failed.

#include <cstddef>
#include <functional>

#include "core/tasks/model.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "sluice/status.h"

namespace sluice::admin {

inline constexpr std::size_t kLettersPerScanStep = 256;

/// Calls `visit` for the dead letters that `first` selects, until it returns false, and then
/// `done`. A step reads `first.selection.count_max` of them.
void ScanDeadLetters(engine::ListDeadLetters first, engine::Engine& engine, env::Executor& worker,
                     std::function<bool(const core::DeadLetter&)> visit,
                     std::function<void(const Status&)> done);

}  // namespace sluice::admin
