// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice token create|list|revoke`: manages the bearer tokens of clients in the server's token
// file. Needs no running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"

namespace sluice::cli {

class TokenCommands {
 public:
  /// Adds `token` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CommandResult Create() const;
  CommandResult List() const;
  CommandResult Revoke() const;

  CLI::App* command_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* revoke_ = nullptr;
  std::string name_;
  std::vector<std::string> groups_;
  std::vector<std::string> selectors_;
  std::string file_;
  bool is_json_ = false;
};

}  // namespace sluice::cli
