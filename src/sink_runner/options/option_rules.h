// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which options of a run need or exclude each other. Single values were checked when they were
// parsed.
//
// Threading: pure. Failure: INVALID_ARGUMENT naming the keys.

#include "sink_runner/options/options.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// Whether Pub/Sub has its own address or credentials, other than those for the queue.
[[nodiscard]] bool HasPubsubEndpoint(const GivenOptions& given);

[[nodiscard]] Status CheckRules(const GivenOptions& given, const RunnerOptions& options);

}  // namespace sluice::sink_runner
