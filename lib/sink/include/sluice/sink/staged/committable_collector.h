// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps envelopes between their barrier and their commit, for hosts that have no such component.
//
//   barrier k      Add(k, writer.PrepareCommit()), then store Snapshot() in checkpoint k
//   k complete     CommitUpTo(k), which includes the batches of earlier, incomplete checkpoints
//   end of input   AddEndOfInput(...), store a snapshot, then CommitUpTo(the returned id)
//   restart        Restore(states of the latest checkpoint), Initialize, then the first record
//
// Threading: any thread, but one commit at a time. A commit does not hold the lock, so that the
// next batch can be added and stored meanwhile.
// Failure: a batch whose commit failed is kept; the host fails the job.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/env/mutex.h"
#include "sluice/sink/host.h"
#include "sluice/status.h"

namespace sluice::sink {

/// These serialize, restore and commit one batch, for a host that manages the order of batches
/// itself. EncodeBatch replaces the content of `out` and reuses its memory. Errors of DecodeBatch:
/// DATA_LOSS.
[[nodiscard]] Status EncodeBatch(const std::vector<Envelope>& batch, std::string* out);
[[nodiscard]] StatusOr<std::vector<Envelope>> DecodeBatch(std::string_view bytes);
Status CommitBatch(const std::vector<Envelope>& batch, SinkCommitter& committer);

/// The envelopes that are not yet committed, by checkpoint. Their serialized state
/// (docs/format/committer-state.md) does not depend on the subtask, so that `Redistribute` can
/// assign states to other subtasks.
class CommittableCollector {
 public:
  /// Registers pendingCommittables and related metrics in `metrics`, which must outlive this
  /// object.
  explicit CommittableCollector(MetricGroup& metrics);
  CommittableCollector(const CommittableCollector&) = delete;
  CommittableCollector& operator=(const CommittableCollector&) = delete;

  /// Restores the envelopes of `states`. Must be called first. Errors: DATA_LOSS; then nothing is
  /// restored.
  Status Restore(const std::vector<std::string_view>& states);
  /// Commits the restored batches, oldest checkpoint first.
  Status Initialize(SinkCommitter& committer);

  void Add(std::int64_t checkpoint_id, std::vector<Envelope> batch);
  /// Adds the last batch under a new checkpoint id, the last known id plus one, and returns the id.
  std::int64_t AddEndOfInput(std::vector<Envelope> batch);
  /// The serialized batches that are not known to be committed.
  [[nodiscard]] StatusOr<std::string> Snapshot() const;
  /// Commits all batches up to `checkpoint_id`, oldest first. Further calls have no effect.
  Status CommitUpTo(std::int64_t checkpoint_id, SinkCommitter& committer);

  [[nodiscard]] std::int64_t pending() const;

  /// Assigns each state to one of `parallelism` subtasks, which restore them.
  [[nodiscard]] static std::vector<std::vector<std::string_view>> Redistribute(
      const std::vector<std::string_view>& states, std::size_t parallelism);

 private:
  using Batch = std::shared_ptr<const std::vector<Envelope>>;
  struct Held;

  void AddLocked(std::int64_t checkpoint_id, std::vector<Envelope> batch)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Status CommitBatch(const Batch& batch, SinkCommitter& committer);

  mutable env::Mutex mutex_;
  std::multimap<std::int64_t, Batch> batches_ ABSL_GUARDED_BY(mutex_);
  std::int64_t last_checkpoint_id_ ABSL_GUARDED_BY(mutex_) = 0;
  std::shared_ptr<Held> held_;
  Counter& total_;
  Counter& successful_;
  Counter& already_committed_;
  bool committing_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace sluice::sink
