// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies a command to many keys of a work queue at once, because in a bucket each key takes
// several round trips.
//
// Threading: blocks the calling thread.

#include <cstddef>
#include <functional>
#include <span>
#include <string>

#include "sluice/status.h"

namespace sluice::cli {

/// Calls `act` for each key, on up to `calls_max` threads. The calls for a repeated key follow each
/// other. `report` gets each key with its result as soon as it has got all earlier keys, on one
/// thread at a time. What it prints is flushed, because the command may be interrupted. If the
/// output fails, no further key is started, and the error is thrown as by fmt::print.
void ForEachKey(std::span<const std::string> keys, std::size_t calls_max,
                const std::function<Status(const std::string&)>& act,
                const std::function<void(const std::string&, const Status&)>& report);

}  // namespace sluice::cli
