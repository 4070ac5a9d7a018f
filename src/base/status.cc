// SPDX-License-Identifier: Apache-2.0
#include "sluice/status.h"

#include <cstdlib>
#include <string>

#include "base/fatal_message.h"
#include "base/printable.h"

namespace sluice {

void CheckFailed(std::string_view file, int line, std::string_view condition,
                 std::string_view message) {
  WriteFatalMessage(
      fmt::format("FATAL {}:{}: {}: {}\n", file, line, condition, Printable(message)));
  std::abort();
}

}  // namespace sluice
