// SPDX-License-Identifier: Apache-2.0
#pragma once

// Asks the user before a change that cannot be undone.
//
// Threading: blocks the calling thread.

#include <unistd.h>

#include <iostream>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "base/printable.h"
#include "sluice/status.h"

namespace sluice::cli {

/// `action` completes "Do you want to". Errors: CANCELLED; INVALID_ARGUMENT without a terminal.
inline Status AskToConfirm(std::string_view action, bool may_ask) {
  if (!may_ask || ::isatty(STDIN_FILENO) == 0)
    return InvalidArgument("nothing was changed; add --yes to {}", action);
  fmt::print(stderr, "Do you want to {}? [y/N] ", Printable(action));
  std::string answer;
  std::getline(std::cin, answer);
  answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(answer));
  return answer == "y" || answer == "yes" ? Status() : Cancelled("nothing was changed");
}

}  // namespace sluice::cli
