// SPDX-License-Identifier: Apache-2.0
#pragma once

// Where a value is in a configuration file, for messages. A plain value. A value from a flag or a
// variable has its name as `file`, and no line.

#include <string>

#include "sluice/status.h"

namespace sluice::config {

struct FilePosition {
  std::string file;
  int line = 0;  // both count from one
  int column = 0;
  [[nodiscard]] std::string ToString() const {
    return line == 0 ? file : fmt::format("{}:{}:{}", file, line, column);
  }
};

}  // namespace sluice::config
