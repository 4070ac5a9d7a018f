// SPDX-License-Identifier: Apache-2.0
#pragma once

// Disk space that the server holds, so that no other program can take it (docs/adr/0015). The log
// and the store allocate the space of each write through this class before they write. An
// allocation that fails has changed nothing, so unlike a write it can be repeated.
//
// This class holds no space by itself. posix/reserve_file.h keeps it in a file, and the simulator
// on its own disk.
//
// Threading: any thread.

#include <atomic>
#include <cstdint>
#include <functional>

#include "absl/functional/function_ref.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::env {

class SpaceReserve {
 public:
  /// Allocates space. It returns RESOURCE_EXHAUSTED if the disk is too full.
  using Allocate = absl::FunctionRef<Status()>;

  explicit SpaceReserve(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}
  virtual ~SpaceReserve() = default;
  /// An empty reserve that never waits, for data that no server is running on.
  static SpaceReserve& None();

  /// Calls `allocate`, which needs about `bytes`. While the disk is too full for it, the reserve
  /// gives up space and calls it again. Returns the last result.
  Status Spend(std::uint64_t bytes, Allocate allocate);
  /// Takes back what the reserve has released, as far as the disk has space. Call it right after
  /// deleting a file, before another program takes that space.
  void Refill();
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

  /// Repeats `allocate` until the disk has space for it. Before AllowWaits and after EndWaits, it
  /// tries only once, so that neither a start nor a stop can hang.
  Status Await(Allocate allocate);
  /// `on_change` is told when the first write begins to wait, and when the last wait has ended.
  void AllowWaits(std::function<void(bool is_awaited)> on_change);
  /// Makes all waits fail. `on_change` is not called afterwards.
  void EndWaits();
  [[nodiscard]] bool is_awaited() const { return waits_ > 0; }

 protected:
  /// Shrinks the reserve to `wanted`, or grows it as far as the disk allows. Returns its new size.
  /// Only one call runs at a time.
  virtual std::uint64_t Resize(std::uint64_t /*wanted*/) { return 0; }

 private:
  const std::uint64_t bytes_max_;
  Mutex size_mutex_;  // held from giving up space until that space is allocated again
  std::atomic<std::uint64_t> bytes_ = 0;

  Mutex wait_mutex_;
  CondVar waits_ended_;
  std::function<void(bool)> on_change_ ABSL_GUARDED_BY(wait_mutex_);  // set while waits are allowed
  std::atomic<int> waits_ = 0;
};

}  // namespace sluice::env
