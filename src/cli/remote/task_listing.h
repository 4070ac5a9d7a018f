// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks list`. The whole queue is listed by the public API; a search, and a selection by
// state, need the admin API.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>

#include "cli/common/flags.h"
#include "sluice/status.h"

namespace sluice::cli {

class TaskListing {
 public:
  /// Adds the flags. This must outlive the parser.
  void AddTo(CLI::App* list);
  Status Print(const std::string& server, const std::string& queue, bool is_json) const;

 private:
  std::string state_;
  std::string search_;
  std::string key_;
  std::uint64_t limit_ = kUnlimited;
  bool is_completed_ = false;
};

}  // namespace sluice::cli
