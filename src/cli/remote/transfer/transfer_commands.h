// SPDX-License-Identifier: Apache-2.0
#pragma once

// The arguments of `sluice tasks export` and `sluice tasks import`.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>

#include "cli/common/exit_code.h"
#include "cli/common/short_names.h"
#include "cli/remote/transfer/task_import.h"

namespace sluice::cli {

class TransferCommands {
 public:
  /// Adds the subcommands to `tasks`. This must outlive the parser.
  void AddTo(CLI::App* tasks);
  [[nodiscard]] bool is_chosen() const { return *export_ || *import_; }
  CommandResult Run() const;

 private:
  CLI::App* export_ = nullptr;
  CLI::App* import_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string queue_;
  std::string key_;
  ImportOptions import_options_;
};

}  // namespace sluice::cli
