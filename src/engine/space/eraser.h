// SPDX-License-Identifier: Apache-2.0
#pragma once

// Removes the bytes of erased keys, tasks and messages from this node's disk (docs/adr/0035). An
// erasure only deletes records, so old tables of the store and old segments of the log still
// contain them. A sweep replaces all of these files:
//
// 1. It ends the current segment of the log.
// 2. It takes all released messages out of the store's records, and has the store rewrite its
// tables.
// 3. It moves the live messages of the old segments into the store, so that the compactor deletes
//    these segments.
// 4. It records which erasures it has covered.
//
// Only the last step stores anything about the sweep, so after a crash, a stop or a takeover the
// sweep simply begins again. A sweep is expensive, so it waits for the end of a series of erasures,
// and sweeps are hours apart (SweepTiming). All erasures in between wait for the next sweep.
//
// Threading: the thread that uses the compactor, except for `running_sweep`.
// Ownership: the store, the log, the compactor and the clock must outlive it.
// Failure: errors of Step are permanent (ARCHITECTURE.md, rule 5). A lack of space or a damaged
// file is not an error: it is reported, and the sweep continues when it can.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "engine/engine.h"
#include "engine/records/erasure_records.h"
#include "engine/space/compactor.h"
#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"

namespace sluice::engine {

struct EraserOptions {
  const env::Clock* clock = nullptr;
  SweepTiming timing = {};
  /// A sweep waits rather than leave less than this free on the disk.
  std::uint64_t free_bytes_min = 0;
  /// Is called with OK when a sweep has finished, and with an error when something delays it, like
  /// EngineListener::OnErasureSweep.
  std::function<void(const Status&)> report = [](const Status&) {};
};

[[nodiscard]] EraserOptions EraserOptionsOf(const Options& options,
                                            const Engine::Dependencies& dependencies);

class Eraser {
 public:
  Eraser(EraserOptions options, store::Store& store, log::Log& log, Compactor& compactor)
      : options_(std::move(options)), store_(store), log_(log), compactor_(compactor) {}
  Eraser(const Eraser&) = delete;
  Eraser& operator=(const Eraser&) = delete;
  ~Eraser() { Abandon(); }

  /// Begins a sweep if one is due, and does a bounded part of its work. Call it about once a
  /// second, which limits the rate at which messages are copied.
  Status Step();
  /// Gives up the running sweep, without waiting for the store.
  void Abandon();

  /// Whether the sweep is waiting for another frame to be written. The log ends its current segment
  /// only when the next frame arrives.
  [[nodiscard]] bool needs_frame() const { return sweep_ && sweep_->needs_frame; }
  /// Whether the compactor should run after this step, to delete old segments.
  [[nodiscard]] bool needs_compaction() const { return sweep_ && sweep_->is_store_clean; }
  /// What the running sweep will record at its end, or nothing. Any thread may call this.
  [[nodiscard]] ErasureProgress running_sweep() const;

 private:
  struct Sweep {
    std::uint64_t count = 0;  // it covers this many erasures
    Time began;
    std::uint32_t last_segment = 0;  // the newest segment that may contain erased data
    std::shared_ptr<store::Rewrite> rewrite = nullptr;  // set while the store is working
    Time retry_at = absl::InfinitePast();               // after a rewrite has failed
    bool is_store_clean = false;
    bool needs_frame = false;
  };

  Status BeginIfDue(Time now);
  void CleanStore(Time now);
  Status CleanLog();
  Status Finish();
  void SetSweep(std::optional<Sweep> sweep);

  Status Save(const ErasureProgress& progress);
  [[nodiscard]] StatusOr<std::uint32_t> LastAppliedSegment() const;
  [[nodiscard]] std::uint64_t RewriteBytes() const;
  /// Whether the sweep may write another `bytes`. If not, this reports the obstacle.
  bool CheckRoom(std::uint64_t bytes);
  void ReportObstacle(const Status& obstacle);

  const EraserOptions options_;
  store::Store& store_;
  log::Log& log_;
  Compactor& compactor_;
  std::optional<Sweep> sweep_;
  absl::StatusCode reported_ = absl::StatusCode::kOk;  // the last obstacle since a sweep finished
  mutable env::Mutex mutex_;
  ErasureProgress running_sweep_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::engine
