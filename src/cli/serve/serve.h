// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice serve`: runs a server until a signal stops it.

#include "cli/common/exit_code.h"
#include "server/settings.h"

namespace sluice::cli {

using server::FlagValues;

/// Blocks until the server has stopped. Prints errors.
ExitCode Serve(const FlagValues& flags);

/// `--check`: prints what would keep the server from starting, and returns that exit code.
ExitCode CheckServe(const FlagValues& flags);

}  // namespace sluice::cli
