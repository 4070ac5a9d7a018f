// SPDX-License-Identifier: Apache-2.0
#pragma once

// What `sluice work run` and `sluice work dispatch` share: a dispatcher in this process, its flags,
// its messages and metrics, and its shutdown.
//
// SIGTERM, SIGINT and SIGHUP shut it down: no more keys start, and runs are asked to stop. A second
// signal exits the process immediately; its keys are retried when their leases expire.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/programs/failure_flags.h"
#include "sluice/env/circuit_breaker.h"
#include "sluice/status.h"
#include "sluice/time.h"
#include "sluice/workqueue/handler.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::cli {

struct WorkDispatcherFlags {
  std::uint64_t concurrency = 1;
  std::uint64_t total_concurrency = 0;
  std::uint64_t owner_concurrency = 0;
  std::uint64_t batch_size = 0;
  std::uint64_t runs_max = 0;
  bool stops_when_empty = false;
  std::int64_t attempts_max = 100;
  std::string lease = "1m";
  std::string backoff = "30s";
  std::string tenant_separator;
  std::string identity;
  std::string name;
  std::string event_url;
  std::string metrics_file;
  std::string scheduled_wait_warning = "0";
  std::int64_t task_attempts_threshold = 20;
  FailureFlags failures;  // only `work run` has these flags
};

void AddWorkDispatcherFlags(CLI::App* command, WorkDispatcherFlags* flags);

/// Creates the handler once the store is open. It outlives the dispatcher.
using MakeWorkHandler =
    std::function<StatusOr<workqueue::Handler>(const workqueue::ObjectStore& store)>;

/// Runs keys until --max, --until-empty or a signal. Without a breaker, it never pauses.
CommandResult RunDispatcher(const std::vector<std::string>& stores,
                            const WorkDispatcherFlags& flags, const MakeWorkHandler& make_handler,
                            std::shared_ptr<env::CircuitBreaker> breaker = nullptr);

}  // namespace sluice::cli
