// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice sink` creates tasks from a stream of records, with src/sink_runner.
//
// SIGTERM and SIGINT end the run after a last checkpoint. A second signal kills it, unless it
// arrives within half a second of the first.

#include "cli/common/registry.h"

namespace sluice::cli {

void AddSinkCommand(Registry& registry);

}  // namespace sluice::cli
