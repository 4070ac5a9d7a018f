// SPDX-License-Identifier: Apache-2.0
#pragma once

// Exit codes. They are part of the interface: scripts and service managers depend on them
// (docs/reference/cli.md).

#include "sluice/status.h"

namespace sluice::cli {

enum class ExitCode : int {
  kOk = 0,
  kFailure = 1,     // something failed at run time
  kUsage = 2,       // flags, environment or configuration file
  kDataInUse = 3,   // another process has the data directory
  kDataDamaged = 4  // the data cannot be used
};

/// Shells report a death by a signal as this number plus the signal's number.
inline constexpr int kSignalExitBase = 128;

/// The exit code of a command that has reported its outcome, or an error for the caller to print.
using CommandResult = StatusOr<ExitCode>;

/// The result of a command that either succeeds or ends with the error `status`.
inline CommandResult ToCommandResult(const Status& status) {
  if (!status.ok()) return status;
  return ExitCode::kOk;
}

}  // namespace sluice::cli
