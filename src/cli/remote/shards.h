// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice shards`, through the admin API of any node.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/common/exit_code.h"

namespace sluice::cli {

class ShardsCommand {
 public:
  /// Adds `shards`. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CommandResult Check(const std::string& file) const;

  CLI::App* command_ = nullptr;
  std::string server_;
  std::string wait_ = "0s";
  std::optional<std::int64_t> version_;
  std::optional<std::string> file_;
  bool is_json_ = false;
};

}  // namespace sluice::cli
