// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice work receive`: accepts keys for a queue over gRPC (sluice/workqueue/receiver.h). SIGTERM,
// SIGINT and SIGHUP shut it down once the calls in flight have completed.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "sluice/workqueue/listen_options.h"

namespace sluice::cli {

struct WorkReceiveFlags {
  workqueue::ListenOptions listen;
  std::string name;
  std::string port_file;
};

void AddWorkReceiveFlags(CLI::App* command, WorkReceiveFlags* flags);
CommandResult RunWorkReceive(const std::vector<std::string>& stores, const WorkReceiveFlags& flags);

}  // namespace sluice::cli
