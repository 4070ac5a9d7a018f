// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice sink`: creates tasks from a stream of records, with lib/runner.

#include <string>
#include <vector>

#include "cli/common/exit_code.h"

namespace sluice::cli {

/// `arguments` are those after `sink`: `--key value` or `--key=value` for each option, `--config
/// FILE` for an options file, `--help`. SIGTERM and SIGINT end the run after a last checkpoint; a
/// second one kills it, unless it arrives within half a second of the first.
ExitCode Sink(const std::vector<std::string>& arguments);

}  // namespace sluice::cli
