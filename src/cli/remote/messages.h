// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice publish` and `sluice pull`, through the public API of a running server.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/short_names.h"

namespace sluice::cli {

class PublishCommand {
 public:
  /// Adds `publish`. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  [[nodiscard]] StatusOr<nlohmann::json> Attributes() const;

  CLI::App* command_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string topic_;
  std::vector<std::string> messages_;
  std::vector<std::string> files_;
  std::vector<std::string> attributes_;  // NAME=VALUE
  std::string ordering_key_;
  bool is_json_ = false;
};

class PullCommand {
 public:
  /// Adds `pull`. This must outlive the parser.
  void AddTo(CLI::App* app);
  [[nodiscard]] bool is_chosen() const { return command_ != nullptr && command_->parsed(); }
  CommandResult Run() const;

 private:
  CLI::App* command_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::string subscription_;
  std::uint64_t count_max_ = 10;
  bool is_acknowledged_ = false;
  bool is_json_ = false;
};

}  // namespace sluice::cli
