// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes why a server cannot start or continue. Each kind of failure has an exit code
// (docs/reference/cli.md).

#include <unistd.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "store/damage.h"

namespace sluice::server {

struct Failure {
  /// kStopped is not an error: a signal arrived while the server's startup was waiting for
  /// something.
  enum class Kind : std::uint8_t { kOther, kSettings, kDataInUse, kDataDamaged, kStopped };

  Kind kind = Kind::kOther;
  std::string message;
};

/// The message of an error in the data directory. It names the server's user if that lacks access,
/// because the operator of a container or service seldom knows its id.
[[nodiscard]] inline std::string DataErrorText(const Status& status) {
  if (!absl::IsPermissionDenied(status)) return std::string(Message(status));
  return fmt::format(
      "{}; the server runs with user id {}, which must be able to read and write the data "
      "directory and everything in it",
      Message(status), ::geteuid());
}

/// Converts an error from the log, the store or the journal into a Failure.
[[nodiscard]] inline Failure DataFailure(const Status& status) {
  const bool is_damage = absl::IsDataLoss(status) || absl::IsFailedPrecondition(status);
  return {is_damage ? Failure::Kind::kDataDamaged : Failure::Kind::kOther,
          std::string(Message(status))};
}

/// Returns the Failure for data in `where` that could not be opened.
[[nodiscard]] inline Failure DataFailure(std::string_view where, const Status& status) {
  return {DataFailure(status).kind, fmt::format("data in {}: {}", where, DataErrorText(status))};
}

/// Returns the Failure for a single server whose log or store in `dir` could not be opened. For
/// damage, it adds the remedies that involve a backup.
[[nodiscard]] inline Failure RecoveryFailure(std::string_view dir, const Status& status) {
  if (!absl::IsDataLoss(status)) return DataFailure(dir, status);
  // The log words its errors for an operator, but the store's errors are those of RocksDB.
  const std::string cause =
      store::IsStoreDamage(status)
          ? fmt::format(
                "a file in {}/store is damaged or missing. That folder holds all queues, "
                "tasks and subscriptions, and Sluice cannot repair it. If a file was moved or not "
                "copied, put it back. If another build of Sluice last ran on this data, the store "
                "may be intact but written by a newer RocksDB, so try that build first. Details: "
                "{}",
                dir, Message(status))
          : std::string(Message(status));
  return {Failure::Kind::kDataDamaged,
          fmt::format("{0}\nTo go back to a backup, move everything out of {1} and run `sluice "
                      "restore SOURCE {1}`. You lose the work that was accepted after that backup. "
                      "Before you give up any data, read \"When the server refuses to start\" in "
                      "the manual.",
                      cause, dir)};
}

/// Returns the Failure for an unusable file, address or other resource from the settings.
[[nodiscard]] inline Failure SettingsFailure(const Status& status) {
  const bool is_invalid = absl::IsInvalidArgument(status) || absl::IsFailedPrecondition(status);
  return {is_invalid ? Failure::Kind::kSettings : Failure::Kind::kOther,
          std::string(Message(status))};
}

}  // namespace sluice::server
