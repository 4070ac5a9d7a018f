// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice restore SOURCE DIR`: makes a data directory from a backup, without a server.

#include <CLI/CLI.hpp>
#include <string>

#include "cli/common/exit_code.h"

namespace sluice::cli {

class RestoreCommand {
 public:
  /// This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CLI::App* command_ = nullptr;
  std::string source_;
  std::string dir_;
  std::string series_;
  std::string time_;
  bool only_lists_ = false;
  bool only_verifies_ = false;
  bool accepts_damage_ = false;
  bool is_json_ = false;
};

}  // namespace sluice::cli
