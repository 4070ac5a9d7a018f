// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice topics tail`: prints the latest messages of a topic, and then new ones until a stop
// signal. It consumes nothing.
//
// Threading: blocks the calling thread. Failure: after the first response it waits for a server
// that is unavailable; other errors end it.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>

#include "cli/common/flags.h"
#include "sluice/status.h"

namespace sluice::cli {

class TopicTail {
 public:
  /// Adds the flags. This must outlive the parser.
  void AddTo(CLI::App* tail);
  Status Print(const std::string& server, const std::string& topic, bool is_json) const;

 private:
  std::string after_;
  std::string search_;
  std::uint64_t limit_ = kUnlimited;
  bool is_single_pass_ = false;
};

}  // namespace sluice::cli
