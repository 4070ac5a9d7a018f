// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns the keys and values of flags and of an options file into RunnerOptions.
//
// Threading: pure. Failure: INVALID_ARGUMENT naming the key and the value.

#include <functional>
#include <string>

#include "sink_runner/options/options.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// Receives a mistake that leaves the file usable. The text begins with the line's number.
using WarnOfFile = std::function<void(const std::string&)>;

/// Reads a YAML file, in which nested maps become dotted keys. Only `from`, headers and
/// `kafka.brokers` may have a list of several values. Words of a key may be joined as `max-tasks`,
/// `max_tasks` or `maxTasks`.
StatusOr<GivenOptions> ReadOptionsFile(const std::string& text, const WarnOfFile& warn);

/// Checks single values and the rules between keys (option_rules.h).
StatusOr<RunnerOptions> ParseOptions(const GivenOptions& given);

}  // namespace sluice::sink_runner
