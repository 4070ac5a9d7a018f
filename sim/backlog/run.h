// SPDX-License-Identifier: Apache-2.0
#pragma once

// One run, in which workers (worker.h) with slow handlers meet a backlog. The seed selects one of
// three stories, which check these rules:
//
//   backlog   Workers join one after the other, and the server may restart. No message fails, so
//             none becomes a dead letter. Each runs once, in the order of its key, and no worker
//             waits for messages that the server still has.
//   full      One worker is full of long jobs. It keeps only a bounded number of messages from
//             others, `explain` counts those that it has not read, and new messages reach an idle
//             worker at once.
//   crash     Some messages crash every worker that handles them. They end as dead letters.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/backlog/worker.h"

namespace sluice::sim::backlog {

struct RunOptions {
  bool is_verbose = false;
  Sabotage sabotage = Sabotage::kNone;
};

struct RunReport {
  std::vector<std::string> failures;
  std::uint64_t trace_hash = 0;
  std::uint64_t handled = 0;
  std::uint64_t restarts = 0;
  std::uint64_t crashes = 0;
  std::uint64_t runs_with_unread = 0;  // those in which a message lay unread beyond its lease
};

RunReport RunBacklog(std::uint64_t seed, const RunOptions& options);

}  // namespace sluice::sim::backlog
