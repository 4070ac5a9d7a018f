// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice jobs`, through the APIs of a running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "cli/remote/setting_flags.h"

namespace sluice::cli {

class JobCommands {
 public:
  /// Adds `jobs` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  Status CreateOrUpdate(const std::string& name, bool is_new) const;
  Status List() const;

  CLI::App* command_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::vector<std::string> jobs_;
  SettingFlags settings_;
  std::uint64_t limit_ = kUnlimited;
  bool only_failing_ = false;
  bool runs_if_paused_ = false;
  bool is_json_ = false;
};

}  // namespace sluice::cli
