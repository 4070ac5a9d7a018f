// SPDX-License-Identifier: Apache-2.0
#pragma once

// `--body`, `--body-raw` and `--body-file`, which give the request of a task or a job its body.
//
// Threading: one thread. Failure: INVALID_ARGUMENT, naming the file.

#include <CLI/CLI.hpp>
#include <optional>
#include <string>

#include "sluice/status.h"

namespace sluice::cli {

class BodyFlags {
 public:
  /// This must outlive the parser.
  void AddTo(CLI::App* command);

  /// Returns nothing if none of the flags was given. Call it once, because it may read standard
  /// input.
  [[nodiscard]] StatusOr<std::optional<std::string>> Read() const;

 private:
  std::optional<std::string> body_;  // a text, @FILE or -
  std::optional<std::string> raw_;
  std::optional<std::string> file_;
};

}  // namespace sluice::cli
