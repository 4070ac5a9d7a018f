// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses the command line and runs the subcommand.
//
// Threading: the main thread, once.

namespace sluice::cli {

/// Takes and returns what `main` does.
int RunCommandLine(int argc, char** argv);

}  // namespace sluice::cli
