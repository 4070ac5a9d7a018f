// SPDX-License-Identifier: Apache-2.0
#pragma once

// The arguments by which `tasks history` and `tasks bulk` select the tasks of a queue.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <string>

#include "cli/common/short_names.h"
#include "sluice/status.h"

namespace sluice::cli {

class SelectionFlags {
 public:
  /// `event` is what the time range refers to, such as "ended". This must outlive the parser.
  void AddTo(CLI::App* command, std::string_view event);
  void AddOutcomeTo(CLI::App* command, const char* help);

  /// The members of the request. Errors: INVALID_ARGUMENT.
  [[nodiscard]] StatusOr<nlohmann::json> Request() const;

 private:
  ShortNames names_;
  std::string queue_;
  std::string key_;
  std::string from_;
  std::string before_;
  std::string outcome_;
};

}  // namespace sluice::cli
