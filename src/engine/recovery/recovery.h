// SPDX-License-Identifier: Apache-2.0
#pragma once

// Recovery after a stop or a crash: brings the store up to date with the log. Server and simulator
// use the same steps.
//
// Failure: damage stops the start with a DATA_LOSS error that says what to do. Nothing is repaired
// by guessing (ARCHITECTURE.md, rule 4).

#include <cstdint>
#include <memory>
#include <string>

#include "engine/records/checkpoint.h"
#include "engine/records/frame.h"
#include "log/log.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::env {
class Executor;
class FileSystem;
}  // namespace sluice::env

namespace sluice::engine {

struct Recovered {
  std::shared_ptr<log::Log> log;
  /// The counters of the last frame. Their `epoch`, which counts the server's starts, already
  /// includes this start.
  Checkpoint checkpoint;
  log::RecoveryReport report;
};

/// Opens the log in `log_dir` and applies every frame that `store` does not have yet. If the data
/// directory is new, `fresh_id_key` becomes its secret key for generating task ids
/// (Checkpoint::generated_id_key).
/// Errors: RESOURCE_EXHAUSTED on a full disk, with the amount of space to add.
StatusOr<Recovered> Recover(env::FileSystem& files, const std::string& log_dir,
                            const log::Options& options, store::Store& store,
                            std::uint64_t fresh_id_key);

}  // namespace sluice::engine
