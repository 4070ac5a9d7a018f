// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs a key by starting a program (program.h), with the key as its last argument.
//
// When the dispatcher shuts down, the program has its grace period to finish before it is stopped.
// A lost lease and the timeout stop it immediately. An interruption by the shutdown uses no
// attempt.
//
// Threading: as RunProgram.

#include "cli/programs/program.h"
#include "sluice/time.h"
#include "sluice/workqueue/handler.h"

namespace sluice::cli {

struct WorkCommand {
  Program program;
  Duration later_delay = absl::Seconds(30);  // for exit code 75
  Duration timeout = absl::InfiniteDuration();
};

/// The program learns about the run from SLUICE_ATTEMPT, SLUICE_MAX_ATTEMPTS, SLUICE_PRIORITY and
/// SLUICE_FENCING_TOKEN. Its standard input is empty.
workqueue::Outcome RunWorkCommand(const WorkCommand& command, const workqueue::Run& run);

}  // namespace sluice::cli
