// SPDX-License-Identifier: Apache-2.0
#pragma once

// Completes the given options as the other commands do: short names become full ones, and the
// server is that of `server`, of SLUICE_SERVER or, for a short queue name, the local one. A full
// queue name without `server` means Google's service, unless SLUICE_SERVER is set and the
// location is `local`, which Google does not have.
//
// Threading: pure. Failure: INVALID_ARGUMENT naming the key or the variable.

#include <string>

#include "sink_runner/options/options.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// The values of environment variables; empty if they are not set.
struct OptionEnvironment {
  std::string server = {};    // SLUICE_SERVER
  std::string project = {};   // SLUICE_PROJECT
  std::string location = {};  // SLUICE_LOCATION
};

/// Returns the options for ParseOptions.
StatusOr<GivenOptions> WithDefaults(GivenOptions given, const OptionEnvironment& environment);

}  // namespace sluice::sink_runner
