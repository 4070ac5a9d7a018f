// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks history|find|replay`: finished tasks, through the admin API of a running server.
//
// Threading: blocks the calling thread.

#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/remote/selection_flags.h"

namespace sluice::cli {

class HistoryCommands {
 public:
  /// Adds the subcommands to `tasks`. This must outlive the parser.
  void AddTo(CLI::App* tasks);
  [[nodiscard]] bool is_chosen() const {
    return list_ != nullptr && (*list_ || *find_ || *replay_);
  }
  CommandResult Run() const { return *list_ ? List() : *find_ ? Find() : Replay(); }

 private:
  CommandResult List() const;
  CommandResult Find() const;
  CommandResult Replay() const;

  CLI::App* list_ = nullptr;
  CLI::App* find_ = nullptr;
  CLI::App* replay_ = nullptr;
  SelectionFlags selection_;
  ShortNames names_;
  std::string replay_id_ = "1";
  std::string server_;
  std::string id_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
};

}  // namespace sluice::cli
