// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns the keys and values of flags and of an options file into RunnerOptions.
//
// Threading: pure. Failure: INVALID_ARGUMENT naming the key and the value.

#include <string>

#include "runner/options.h"
#include "sluice/status.h"

namespace sluice::runner {

/// Reads a YAML file: nested maps become dotted keys, lists give a key several values. Words of a
/// key may be joined as `max-tasks`, `max_tasks` or `maxTasks`.
StatusOr<GivenOptions> ReadOptionsFile(const std::string& bytes);

/// Checks single values and the rules between keys (option_rules.h).
StatusOr<RunnerOptions> ParseOptions(const GivenOptions& given);

}  // namespace sluice::runner
