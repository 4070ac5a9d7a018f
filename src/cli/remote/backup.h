// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice backup DIR`: asks a running server to write a backup.

#include <string>

#include "cli/common/exit_code.h"

namespace sluice::cli {

/// `dir` may be relative to the current directory. The server must run on this machine.
CommandResult Backup(const std::string& server, const std::string& dir);

}  // namespace sluice::cli
