// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice subscriptions dead-letters`: lists, groups, shows, redrives and deletes messages whose
// delivery attempts are exhausted, with the commands and flags of `tasks dead-letters`.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "cli/remote/dead_message_store.h"

namespace sluice::cli {

class DeadMessageCommands {
 public:
  /// Adds `dead-letters` with its subcommands to `subscriptions`. This must outlive the parser.
  void AddTo(CLI::App* subscriptions);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  void AddSelection(CLI::App* command);
  [[nodiscard]] StatusOr<DeadMessageStore> OpenStore() const;
  Status Groups(const DeadMessageStore& store) const;
  CommandResult Change(const DeadMessageStore& store) const;

  CLI::App* command_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* groups_ = nullptr;
  CLI::App* show_ = nullptr;
  CLI::App* redrive_ = nullptr;
  CLI::App* delete_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string subscription_;
  std::string holder_;
  std::string group_;
  std::string search_;
  std::vector<std::string> ids_;
  std::uint64_t limit_ = kUnlimited;
  bool is_all_ = false;
  bool is_json_ = false;
};

}  // namespace sluice::cli
