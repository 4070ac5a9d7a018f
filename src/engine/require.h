// SPDX-License-Identifier: Apache-2.0
#pragma once

// Ends the process if a read of a record fails, because the engine would give wrong replies without
// that record.

#include <string_view>
#include <utility>

#include "sluice/status.h"

namespace sluice::engine {

/// Returns the value, or ends the process with an error that names `what`.
template <typename T>
T Require(StatusOr<T> value, std::string_view what) {
  SLUICE_CHECK(value.ok(), fmt::format("{}: {}", what, Message(value.status())));
  return *std::move(value);
}

}  // namespace sluice::engine
