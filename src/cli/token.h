// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice token create`: creates a bearer token for a client and its entry for the server's token
// file (access/token_table.h). Needs no running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/exit_code.h"

namespace sluice::cli {

class TokenCommands {
 public:
  /// Adds `token` with its subcommand. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CLI::App* command_ = nullptr;
  std::string name_;
  std::vector<std::string> groups_;
  std::string file_;
};

}  // namespace sluice::cli
