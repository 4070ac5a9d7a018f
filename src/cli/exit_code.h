// SPDX-License-Identifier: Apache-2.0
#pragma once

// Exit codes. They are part of the interface: scripts and service managers depend on them
// (docs/reference/cli.md).

#include <string>
#include <string_view>
#include <utility>

#include "sluice/status.h"

namespace sluice::cli {

enum class ExitCode : int {
  kOk = 0,
  kFailure = 1,     // something failed at run time
  kUsage = 2,       // flags, environment or configuration file
  kDataInUse = 3,   // another process has the data directory
  kDataDamaged = 4  // the data cannot be used
};

/// The exit code of a command that has reported its outcome, or an error for the caller to print.
using CommandResult = StatusOr<ExitCode>;

/// An error that ends the command.
struct Failure {
  ExitCode code = ExitCode::kFailure;
  std::string message;
};

[[nodiscard]] inline ExitCode DataExitCode(const Status& status) {
  const bool is_damage = absl::IsDataLoss(status) || absl::IsFailedPrecondition(status);
  return is_damage ? ExitCode::kDataDamaged : ExitCode::kFailure;
}

/// The data in `where` could not be opened.
[[nodiscard]] inline Failure DataFailure(std::string_view where, const Status& status) {
  return {DataExitCode(status), fmt::format("data in {}: {}", where, Message(status))};
}

/// A resource named in the settings could not be used.
[[nodiscard]] inline Failure SettingsFailure(const Status& status) {
  const bool is_usage = absl::IsInvalidArgument(status) || absl::IsFailedPrecondition(status);
  return {is_usage ? ExitCode::kUsage : ExitCode::kFailure, std::string(Message(status))};
}

}  // namespace sluice::cli
