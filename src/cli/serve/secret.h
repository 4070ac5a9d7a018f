// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice secret create|derive`: secrets for signed deliveries. Needs no running server.

#include <CLI/CLI.hpp>
#include <string>

#include "cli/common/exit_code.h"

namespace sluice::cli {

class SecretCommands {
 public:
  /// Adds `secret` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CLI::App* command_ = nullptr;
  CLI::App* derive_ = nullptr;
  std::string file_;
  std::string reference_;
};

}  // namespace sluice::cli
