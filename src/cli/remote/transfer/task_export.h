// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks export`: writes the waiting tasks of a queue to standard output as JSON Lines. It
// holds one page of tasks at a time, and changes nothing.
//
// Threading: blocks the calling thread. Failure: throws std::system_error, as fmt::print does, if
// standard output cannot be written.

#include <string>

#include "cli/common/exit_code.h"

namespace sluice::cli {

/// `queue` is a valid full name. An empty `key` selects all tasks.
CommandResult ExportTasks(const std::string& server, const std::string& queue,
                          const std::string& key);

}  // namespace sluice::cli
