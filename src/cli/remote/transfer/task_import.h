// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice tasks import`: creates the tasks that standard input has as JSON Lines.
//
// Threading: blocks the calling thread.

#include <string>

#include "cli/common/exit_code.h"

namespace sluice::cli {

struct ImportOptions {
  bool allows_running = false;
  std::string rename_suffix;  // empty: no task is renamed
};

/// `queue` is a valid full name.
CommandResult ImportTasks(const std::string& server, const std::string& queue,
                          const ImportOptions& options);

}  // namespace sluice::cli
