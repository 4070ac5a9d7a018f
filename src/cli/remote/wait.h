// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice wait`: returns when queues and subscriptions of a running server are idle.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/short_names.h"

namespace sluice::cli {

class WaitCommand {
 public:
  /// This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CLI::App* command_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::vector<std::string> resources_;
  std::string timeout_;
  bool ignores_scheduled_ = false;
  bool is_json_ = false;
};

}  // namespace sluice::cli
