// SPDX-License-Identifier: Apache-2.0
#pragma once

// The store of --in-memory, the simulator and tests: an ordered map with simulated durability.
// Batches are flushed only by `Flush` and `FlushSome`, which may cover only the oldest of them, and
// `Crash` loses the others, as a crash of the real store may. A seed chooses keys whose reads are
// cold.
//
// Threading: as `Store`. FlushSome, Crash and FailWrites count as writes.
// Failure: only what `FailWrites` injects.

#include <atomic>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sluice/env/mutex.h"
#include "store/store.h"

namespace sluice::store {

struct ModelStoreOptions {
  std::uint64_t seed = 0;
  /// The fraction of all keys, absent ones included, for which kMemoryOnly reads return kCold until
  /// a kBlocking read of the key; from 0 to 1. A crash makes them cold again.
  double cold_fraction = 0;
};

class ModelStore final : public Store {
 public:
  explicit ModelStore(ModelStoreOptions options = {});
  ModelStore(const ModelStore&) = delete;
  ModelStore& operator=(const ModelStore&) = delete;

  Status Apply(const Batch& batch) override;
  StatusOr<Lookup> Get(std::string_view key, ReadMode mode, std::string* value) const override;
  StatusOr<bool> Scan(const ScanRange& range, const RowVisitor& visit) const override;
  Status Flush() override;
  StatusOr<std::optional<std::string>> GetFlushed(std::string_view key) const override;
  /// Errors: UNIMPLEMENTED always: it has no files.
  Status Checkpoint(const CheckpointCopier& copy) override;
  /// It uses no disk space.
  [[nodiscard]] std::uint64_t ApproximateBytes(const KeyRange& /*range*/) const override {
    return 0;
  }
  [[nodiscard]] StoreStats Stats() const override;

  /// Makes the oldest unflushed batches durable: none, some or all, chosen by `random`, any number.
  /// Returns their number.
  std::size_t FlushSome(std::uint64_t random);
  /// Discards the unflushed batches and an injected failure.
  void Crash();
  /// Makes every later Apply and Flush fail with `status`. Requires: an error.
  void FailWrites(Status status);

  [[nodiscard]] std::size_t unflushed_count() const;
  /// The size of all batches that were ever flushed, which the simulator charges to its disk.
  [[nodiscard]] std::uint64_t flushed_bytes() const;
  /// Rows that all scans visited.
  [[nodiscard]] std::uint64_t rows_scanned() const { return rows_scanned_; }

 private:
  friend class ModelApplier;

  /// Reverts one batch: the values before it, oldest change first.
  struct Undo {
    std::vector<std::pair<std::string, std::optional<std::string>>> values;
    std::size_t bytes = 0;  // of the batch
  };

  void DropUndo(std::size_t count) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsColdBySeed(std::string_view key) const;

  const ModelStoreOptions options_;
  mutable std::atomic<std::uint64_t> rows_scanned_ = 0;

  mutable env::Mutex mutex_;  // never held while a visitor runs
  std::map<std::string, std::string, std::less<>> rows_ ABSL_GUARDED_BY(mutex_);
  std::deque<Undo> unflushed_ ABSL_GUARDED_BY(mutex_);  // oldest batch first
  std::size_t row_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::size_t unflushed_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::uint64_t flushed_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  mutable std::set<std::string, std::less<>> warmed_
      ABSL_GUARDED_BY(mutex_);  // cold by seed, but read since
  std::optional<Status> failure_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::store
