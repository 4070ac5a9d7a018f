// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps envelopes, which are tasks that are built but not yet created. The writer hands them over
// at a barrier, the point at which a checkpoint is taken, and the collector keeps them until they
// are committed (created). Use it for exactly-once delivery unless your host, the program that runs
// the sink, keeps track of uncommitted envelopes itself, as Flink does. host.h explains these terms
// further. Call the collector as follows:
//
//   At barrier k:          Add(k, writer.PrepareCommit()), then store Snapshot() in checkpoint k.
//   When k is complete:    CommitUpTo(k). This also commits the batches of earlier checkpoints
//                          that never completed.
//   At the end of input:   AddEndOfInput(...), store Snapshot(), then CommitUpTo(the returned id).
//   After a restart:       Restore(the states in the latest checkpoint), then Initialize. Only then
//                          write the first record.
//
// Threading: any thread may call the collector, but only one commit may run at a time. A commit
// does not hold the collector's lock, so you can add and store the next batch meanwhile.
// Failure: if a commit fails, the collector keeps the batch, and the host must fail the job.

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
/// itself. EncodeBatch replaces the content of `out` and reuses its memory. DecodeBatch returns
/// DATA_LOSS if `bytes` is not a valid batch.
[[nodiscard]] Status EncodeBatch(const std::vector<Envelope>& batch, std::string* out);
[[nodiscard]] StatusOr<std::vector<Envelope>> DecodeBatch(std::string_view bytes);
Status CommitBatch(const std::vector<Envelope>& batch, SinkCommitter& committer);

/// Holds the envelopes that are not yet committed, grouped by checkpoint. Its serialized state
/// (docs/format/committer-state.md) does not depend on the subtask (the parallel instance of the
/// sink) that wrote it, so `Redistribute` can assign a state to another subtask.
class CommittableCollector {
 public:
  /// Registers pendingCommittables and related metrics in `metrics`, which must outlive this
  /// object.
  explicit CommittableCollector(MetricGroup& metrics);
  CommittableCollector(const CommittableCollector&) = delete;
  CommittableCollector& operator=(const CommittableCollector&) = delete;

  /// Restores the envelopes from `states`, which are results of `Snapshot`. If you call it, do so
  /// before any other function.
  /// Errors: DATA_LOSS if a state is invalid. Nothing is restored in that case.
  Status Restore(const std::vector<std::string_view>& states);
  /// Commits the restored batches, oldest checkpoint first.
  Status Initialize(SinkCommitter& committer);

  void Add(std::int64_t checkpoint_id, std::vector<Envelope> batch);
  /// Adds the last batch under a new checkpoint id, the last known id plus one, and returns the id.
  std::int64_t AddEndOfInput(std::vector<Envelope> batch);
  /// Serializes all batches that are not known to be committed. Store the result in the checkpoint.
  [[nodiscard]] StatusOr<std::string> Snapshot() const;
  /// Commits all batches up to and including `checkpoint_id`, oldest first. A committed batch is
  /// removed, so repeating a successful call has no effect.
  Status CommitUpTo(std::int64_t checkpoint_id, SinkCommitter& committer);

  [[nodiscard]] std::int64_t pending() const;

  /// Divides `states` among `parallelism` subtasks. Element i of the result is the list that
  /// subtask i passes to `Restore`.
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
