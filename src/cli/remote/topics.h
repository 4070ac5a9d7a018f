// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice topics create|list|show|update|delete|tail`, through the APIs of a running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "cli/remote/setting_flags.h"
#include "cli/remote/topic_tail.h"

namespace sluice::cli {

class TopicCommands {
 public:
  /// Adds `topics` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CommandResult CreateOrUpdate(const std::vector<std::string>& topics) const;
  CommandResult List() const;

  CLI::App* command_ = nullptr;
  CLI::App* create_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* show_ = nullptr;
  CLI::App* update_ = nullptr;
  CLI::App* tail_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string project_;
  std::vector<std::string> topics_;
  SettingFlags settings_;
  TopicTail tail_flags_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
};

}  // namespace sluice::cli
