// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoint directory, from which the next start of a run continues. It contains:
//   LOCK                  held while a run is active
//   checkpoint-<id>       the latest checkpoint, with the id in 20 digits
// A checkpoint is written under a temporary name, synced and renamed, and then the directory is
// synced: after a crash it is either complete or missing (docs/format/checkpoint.md).
//
// Threading: one thread at a time.
// Failure: DATA_LOSS for a damaged file, UNIMPLEMENTED for a newer format. An older checkpoint that
// a crash has left is never used in its place: with exactly-once delivery this would create tasks
// again.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/file_system.h"
#include "sink_runner/sources/record_source.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// The state of a run at a barrier.
struct Checkpoint {
  std::uint64_t id = 0;
  std::string job;        // identifies the run; others must not use the checkpoint
  SourcePosition source;  // all records before it are in `state` or processed
  std::string state;      // the serialized batch of the sink

  /// Whether nothing was read yet. The next run may then have another queue, such as a corrected
  /// one.
  [[nodiscard]] bool is_unused() const { return state.empty() && source == SourcePosition(); }
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

/// The `job` of a run from these sources to this queue.
[[nodiscard]] std::string JobName(std::string_view queue, const std::vector<std::string>& from);
/// Whether `job` sends a subscription, a Kafka topic or standard input to `queue`.
[[nodiscard]] bool IsJobOfStream(std::string_view job, std::string_view queue);
/// Errors: FAILED_PRECONDITION if the run `job` must not continue from `checkpoint`.
Status CheckJob(const Checkpoint& checkpoint, std::string_view job);

/// Reads and writes checkpoints.
class CheckpointStore {
 public:
  /// Creates the directory if it is missing (its parent must exist) and locks it. Errors:
  /// FAILED_PRECONDITION only if another run holds the lock.
  static StatusOr<CheckpointStore> Open(env::FileSystem& files, std::string dir);

  /// The latest checkpoint; empty for a new directory. Errors: see above.
  StatusOr<std::optional<Checkpoint>> Latest();

  /// Like Latest, but takes no lock and writes nothing. The directory must exist.
  static StatusOr<std::optional<Checkpoint>> Peek(env::FileSystem& files, std::string dir) {
    return CheckpointStore(files, std::move(dir), nullptr).Latest();
  }

  /// Writes and publishes a checkpoint, which is durable on return. Ids must increase.
  Status Save(const Checkpoint& checkpoint);

  /// The first and slow step of Save: the written checkpoint is durable, but becomes the latest
  /// only with Publish. The next Write replaces it.
  Status Write(const Checkpoint& checkpoint);
  /// Makes the last written checkpoint the latest, which is durable on return. It then removes all
  /// other checkpoints, because their batches contain whole requests.
  Status Publish();
  /// Durably removes what a crash or an earlier release has left besides the latest checkpoint.
  Status RemoveLeftovers();

 private:
  CheckpointStore(env::FileSystem& files, std::string dir, std::unique_ptr<env::FileLock> lock)
      : files_(&files), dir_(std::move(dir)), lock_(std::move(lock)) {}
  StatusOr<std::vector<std::string>> Names() const;
  Status RemoveAllButLatest();

  env::FileSystem* files_;
  std::string dir_;
  std::unique_ptr<env::FileLock> lock_;
  std::uint64_t written_ = 0;  // the id of the last Write
};

/// These convert between a checkpoint and the content of its file.
[[nodiscard]] std::string EncodeCheckpoint(const Checkpoint& checkpoint);
StatusOr<Checkpoint> DecodeCheckpoint(std::string_view bytes);

}  // namespace sluice::sink_runner
