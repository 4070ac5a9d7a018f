// SPDX-License-Identifier: Apache-2.0
#pragma once

// `sluice work dispatch`: a dispatcher whose keys run on a worker, another process that it calls
// over gRPC (sluice/workqueue/worker_client.h). For shutdown, see work_dispatcher.h.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/work/work_dispatcher.h"

namespace sluice::cli {

struct WorkDispatchFlags {
  WorkDispatcherFlags dispatcher;
  std::string target;
  std::string audience;
  bool has_no_id_tokens = false;
  std::string tls_ca;
  std::string timeout = "0";
  std::string grace = "5s";
};

void AddWorkDispatchFlags(CLI::App* command, WorkDispatchFlags* flags);
CommandResult RunWorkDispatch(const std::vector<std::string>& stores,
                              const WorkDispatchFlags& flags);

}  // namespace sluice::cli
