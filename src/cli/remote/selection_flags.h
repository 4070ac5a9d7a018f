// SPDX-License-Identifier: Apache-2.0
#pragma once

// The arguments by which `tasks history` and `tasks bulk` select the tasks of a queue.

#include <CLI/CLI.hpp>
#include <string>

#include "cli/common/short_names.h"
#include "responses/requests.h"
#include "sluice/status.h"

namespace sluice::cli {

class SelectionFlags {
 public:
  /// `event` is what the time range refers to, such as "ended". This must outlive the parser.
  void AddTo(CLI::App* command, std::string_view event);
  void AddOutcomeTo(CLI::App* command, const char* help);

  /// Returns the selection as a request of `tasks:history`. Errors: INVALID_ARGUMENT.
  [[nodiscard]] StatusOr<requests::ListHistory> Request() const;

 private:
  ShortNames names_;
  std::string queue_;
  std::string key_;
  std::string from_;
  std::string before_;
  std::string outcome_;
};

}  // namespace sluice::cli
