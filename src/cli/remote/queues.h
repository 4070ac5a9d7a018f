// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice queues`: creates, lists, shows, updates, pauses, resumes, purges and deletes queues
// through the public API of a running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "cli/remote/queue_option_flags.h"
#include "cli/remote/setting_flags.h"

namespace sluice::cli {

class QueueCommands {
 public:
  /// Adds `queues` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  /// Fails if a later argument is not a queue but a key of the first one, as in `queues purge hooks
  /// acme`. The user then means one key, whereas the command would act on all of them.
  Status RefuseKeyArguments(const std::vector<std::string>& queues, std::string_view verb) const;
  CommandResult Create(const std::vector<std::string>& queues) const;
  CommandResult Update(const std::vector<std::string>& queues) const;
  CommandResult List() const;
  CommandResult Show(const std::string& queue) const;
  Status Delete(const std::string& queue) const;
  CommandResult PurgeAndCancel(const std::vector<std::string>& queues) const;
  /// Runs `verb` for the queues.
  CommandResult Change(const std::vector<std::string>& queues, std::string_view verb) const;

  CLI::App* command_ = nullptr;
  CLI::App* create_ = nullptr;
  CLI::App* update_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* show_ = nullptr;
  CLI::App* keys_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string parent_;
  std::vector<std::string> queues_;
  std::string key_;
  bool requires_empty_ = false;
  bool cancels_attempts_ = false;
  SettingFlags settings_;
  QueueOptionFlags options_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
};

}  // namespace sluice::cli
