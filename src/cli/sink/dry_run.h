// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice sink --dry-run`: maps the records of files as a run would, prints the first requests, and
// reports the records that cannot become tasks. It opens no connection and writes no file.
//
// Threading: one thread.

#include "cli/common/exit_code.h"
#include "sink_runner/options/options.h"
#include "sluice/status.h"

namespace sluice::cli {

/// Returns kFailure if a record would fail. Errors: INVALID_ARGUMENT for invalid options and for a
/// source other than regular files; those of reading a file, and those of
/// sink_runner::CheckFilesOfRun.
StatusOr<ExitCode> DryRunSink(const sink_runner::RunnerOptions& options);

}  // namespace sluice::cli
