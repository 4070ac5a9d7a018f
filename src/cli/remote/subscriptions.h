// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice subscriptions`: creates, lists, shows, updates, purges, seeks and deletes subscriptions,
// and shows the messages of their backlogs without leasing them, through the APIs of a running
// server. For dead letters see dead_messages.h.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "cli/remote/dead_messages.h"
#include "cli/remote/setting_flags.h"

namespace sluice::cli {

class SubscriptionCommands {
 public:
  /// Adds `subscriptions` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  void AddPeek();
  void AddSeek();
  CommandResult CreateOrUpdate(const std::vector<std::string>& names) const;
  CommandResult Seek(const std::vector<std::string>& names) const;
  CommandResult List() const;
  CommandResult Peek(const std::string& subscription) const;

  CLI::App* command_ = nullptr;
  CLI::App* create_ = nullptr;
  CLI::App* show_ = nullptr;
  CLI::App* delete_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* peek_ = nullptr;
  CLI::App* update_ = nullptr;
  CLI::App* purge_ = nullptr;
  CLI::App* seek_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string project_;
  std::vector<std::string> subscriptions_;
  SettingFlags settings_;
  DeadMessageCommands dead_letters_;
  std::string seek_time_;
  std::string snapshot_;
  std::string search_;
  std::string after_;
  std::uint64_t limit_ = kUnlimited;
  std::uint64_t count_max_ = 10;
  bool is_json_ = false;
};

}  // namespace sluice::cli
