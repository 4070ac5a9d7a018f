// SPDX-License-Identifier: Apache-2.0
#pragma once

// The flags with which `tasks dead-letters redrive` edits the request of one dead letter.
//
// Threading: blocks the calling thread.

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cli/remote/body_flags.h"
#include "responses/requests.h"
#include "sluice/status.h"

namespace sluice::cli {

class LetterEditFlags {
 public:
  /// This must outlive the parser.
  void AddTo(CLI::App* command);

  /// Adds the edit, if there is one, to a request that has its selection. Call it once, because it
  /// may read standard input.
  /// Errors: INVALID_ARGUMENT for a flag. FAILED_PRECONDITION if the URL gets another scheme, host
  /// or port, and would receive a credential that no flag names.
  Status Apply(const std::string& server, requests::ChangeDeadLetters* request) const;

 private:
  std::optional<std::string> url_;
  std::optional<std::string> method_;
  std::vector<std::string> headers_;  // NAME: VALUE
  std::vector<std::string> removed_headers_;
  BodyFlags body_;
};

}  // namespace sluice::cli
