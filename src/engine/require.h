// SPDX-License-Identifier: Apache-2.0
#pragma once

// Ends the process if a read of a record fails, because the engine would give wrong replies without
// that record.

#include <functional>
#include <string_view>
#include <utility>

#include "sluice/status.h"

namespace sluice::engine {

/// Replaces the abort if the record is damaged (DATA_LOSS). `handler` may run on any thread, and
/// must end the process. Requires: no engine is running.
void SetDamagedRecordHandler(std::function<void(const Status&)> handler);

[[noreturn]] void EndAfterFailedRead(std::string_view what, const Status& error);

/// Returns the value, or ends the process with an error that names `what`.
template <typename T>
T Require(StatusOr<T> value, std::string_view what) {
  if (!value.ok()) EndAfterFailedRead(what, value.status());
  return *std::move(value);
}

}  // namespace sluice::engine
