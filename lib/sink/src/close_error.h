// SPDX-License-Identifier: Apache-2.0
#pragma once

// Combines an error with an error of the cleanup after it. A pure function.

#include <string_view>

#include "sluice/status.h"

namespace sluice::sink {

/// Returns `first`, with the error of closing `what` added to its message. If only one of them
/// failed, returns that.
[[nodiscard]] inline Status WithCloseError(const Status& first, std::string_view what,
                                           const Status& closed) {
  if (first.ok() || closed.ok()) return first.ok() ? closed : first;
  return WithMessage(first, fmt::format("{} (and closing the {} failed: {})", Message(first), what,
                                        Message(closed)));
}

}  // namespace sluice::sink
