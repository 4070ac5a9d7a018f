// SPDX-License-Identifier: Apache-2.0
#pragma once

// The output of `sluice serve`: addresses, data directory, result of recovery, and examples. The
// last line, `sluice: ready on HOST:PORT`, is for scripts; its format must not change.
//
// Pure functions.

#include <cstdint>
#include <string>
#include <string_view>

#include "config/server_options.h"
#include "log/log.h"

namespace sluice::cli {

struct StartupInfo {
  const config::ServerOptions* options = nullptr;
  const std::vector<std::string>* addresses = nullptr;
  const log::RecoveryReport* recovery = nullptr;
  std::string queue_summary;
  bool has_examples = false;    // print examples
  bool is_source_tree = false;  // examples may use files of the source tree
  bool is_access_controlled = false;
  bool is_data_dir_in_memory = false;  // on tmpfs
};

[[nodiscard]] std::string StartupMessage(const StartupInfo& input);
[[nodiscard]] std::string ReadyLine(std::string_view address);
/// The option `ready_message` as it is printed, before the ready line.
[[nodiscard]] std::string ReadyMessage(std::string_view text, std::uint16_t port);
/// Printed instead of the ready line by a node of a cluster, until it takes over.
[[nodiscard]] std::string StandbyLine(std::string_view address);

/// What recovery replayed and removed, as one sentence.
[[nodiscard]] std::string RecoverySentence(const log::RecoveryReport& report);

}  // namespace sluice::cli
