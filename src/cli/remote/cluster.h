// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice cluster` with `hand-over`, `raise-format` and `recover`, through the admin API of any
// node.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/common/exit_code.h"

namespace sluice::cli {

class ClusterCommands {
 public:
  /// Adds `cluster` with its subcommands. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CommandResult Show() const;
  CommandResult HandOver() const;
  CommandResult RaiseFormat() const;
  CommandResult Recover() const;

  CLI::App* command_ = nullptr;
  CLI::App* hand_over_ = nullptr;
  CLI::App* raise_format_ = nullptr;
  CLI::App* recover_ = nullptr;
  std::optional<std::string> from_;
  std::string server_;
  std::string successor_;
  std::optional<std::uint32_t> format_;
  bool is_json_ = false;
};

}  // namespace sluice::cli
