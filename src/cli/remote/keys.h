// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice keys`: the settings and the health of a queue's keys, through the admin API of a running
// server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <map>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "responses/tasks.h"

namespace sluice::cli {

class KeyCommands {
 public:
  /// Adds `keys` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  Status List(const std::string& queue) const;
  Status Show(const std::string& queue) const;
  Status ConfirmErasure(const std::string& queue) const;
  /// Repeats the call until the action is complete, and adds up the results.
  StatusOr<responses::KeyChanged> Act(const std::string& verb, const std::string& queue) const;

  CLI::App* command_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string queue_;
  std::string key_;
  std::map<std::string, std::string> settings_;  // by their name in the request
  std::vector<std::string> cleared_;
  std::uint64_t limit_ = kUnlimited;
  bool only_failing_ = false;
  bool is_confirmed_ = false;
  bool is_json_ = false;
};

}  // namespace sluice::cli
