// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks dead-letters`: lists, shows, redrives and deletes tasks whose retries are
// exhausted, through the admin API of a running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/exit_code.h"
#include "cli/resources.h"
#include "cli/short_names.h"

namespace sluice::cli {

class DeadLetterCommands {
 public:
  struct Selection {
    std::vector<std::string> ids;
    std::string ended_from;
    std::string ended_before;
    int last_status = -1;
    bool is_all = false;
  };

  /// Adds `dead-letters` with its subcommands to `tasks`. This must outlive the parser.
  void AddTo(CLI::App* tasks);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  void AddSelection(CLI::App* command);
  [[nodiscard]] std::string Queue() const { return names_.Queue(queue_); }
  CommandResult List() const;
  CommandResult Show() const;
  CommandResult Change(const std::string& verb) const;

  CLI::App* command_ = nullptr;
  CLI::App* list_ = nullptr;
  CLI::App* show_ = nullptr;
  CLI::App* redrive_ = nullptr;
  CLI::App* delete_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string queue_;
  std::string shown_id_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
  Selection selection_;
};

}  // namespace sluice::cli
