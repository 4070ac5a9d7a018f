// SPDX-License-Identifier: Apache-2.0
#pragma once

// Calls a user's handler for a Dispatcher or a Worker. An exception counts as a failed run.

#include <fmt/format.h>

#include <exception>

#include "sluice/workqueue/handler.h"

namespace sluice::workqueue {

[[nodiscard]] inline Outcome CallHandler(const Handler& handler, const Run& run) {
  try {
    return handler(run);
  } catch (const std::exception& error) {
    return Outcome::Failed(fmt::format("the handler threw an exception: {}", error.what()));
  } catch (...) {
    return Outcome::Failed("the handler threw an exception");
  }
}

}  // namespace sluice::workqueue
