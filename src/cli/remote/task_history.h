// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks history|find`: finished tasks, through the admin API of a running server.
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
  [[nodiscard]] bool is_chosen() const { return list_ != nullptr && (*list_ || *find_); }
  CommandResult Run() const { return *list_ ? List() : Find(); }

 private:
  CommandResult List() const;
  CommandResult Find() const;

  CLI::App* list_ = nullptr;
  CLI::App* find_ = nullptr;
  SelectionFlags selection_;
  std::string server_;
  std::string id_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
};

}  // namespace sluice::cli
