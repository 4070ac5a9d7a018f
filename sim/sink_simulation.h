// SPDX-License-Identifier: Apache-2.0
#pragma once

// A deterministic simulation of both modes of the sink: writers, collector and committer run
// against a model of the task service, with crashes, restarts from the last completed checkpoint,
// failed checkpoints and clock jumps. Half of the runs have an ordered queue, and tasks that the
// service refuses or denies.

#include <cstdint>
#include <string>
#include <vector>

namespace sluice::sim {

/// Deliberate faults of the sink, which the checks must detect.
enum class SinkSabotage {
  kNone,
  kIgnoreDeadline,       // expired envelopes are sent
  kRenameOnRetry,        // a retry uses a new task name
  kCommitBeforeDurable,  // tasks are created before their checkpoint is complete
  kForgetPending,        // a restart ignores the envelopes in its checkpoint
  kSkipFlush,            // at-least-once mode: a checkpoint does not wait for pending creates
  kIgnoreOrder,          // the sink does not know that its queue is ordered
  kContinueBatch,        // the service creates the tasks behind a failed one in its batch
  kForgetRequestId,      // the service carries a repeated batch out again
};

struct SinkSimulationOptions {
  SinkSabotage sabotage = SinkSabotage::kNone;
  bool is_verbose = false;
};

struct SinkSimulationReport {
  std::vector<std::string> failures;
  std::uint64_t trace_hash = 0;
  std::uint64_t records = 0;
  std::uint64_t calls = 0;
  std::uint64_t batches = 0;
  std::uint64_t deduplicated = 0;
  std::uint64_t lost_responses = 0;
  std::uint64_t crashes = 0;
  std::uint64_t expired = 0;
};

SinkSimulationReport RunSinkSimulation(std::uint64_t seed, const SinkSimulationOptions& options);

}  // namespace sluice::sim
