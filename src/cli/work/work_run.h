// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice work run`: dispatcher and worker in one process. Each key starts a new process.
//
// On shutdown (work_dispatcher.h), commands have the grace period to finish, then get SIGTERM, and
// SIGKILL after another grace period. A second signal kills them.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/work/work_dispatcher.h"

namespace sluice::cli {

struct WorkRunFlags {
  WorkDispatcherFlags dispatcher;
  std::vector<std::string> command;
  std::string later = "30s";
  std::string grace = "10s";
  std::string timeout = "0";
};

void AddWorkRunFlags(CLI::App* command, WorkRunFlags* flags);
CommandResult RunWork(const std::vector<std::string>& stores, const WorkRunFlags& flags);

}  // namespace sluice::cli
