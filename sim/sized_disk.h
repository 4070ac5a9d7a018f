// SPDX-License-Identifier: Apache-2.0
#pragma once

// Gives the simulated disk a size, which the log's files, the model store and the ballast of
// another program share. The store takes the size of every batch that it has flushed. It gives back
// what was overwritten or deleted only in a compaction, which must leave the reserve free.
//
// Ownership: the files and the store must outlive it.

#include <algorithm>
#include <cstdint>
#include <optional>

#include "env/sim/file_system.h"
#include "sluice/status.h"
#include "store/model_store.h"

namespace sluice::sim {

inline constexpr char kNoSpace[] = "a write fails for lack of space";

class SizedDisk {
 public:
  SizedDisk(env::SimFileSystem& files, const store::ModelStore& store)
      : files_(files), store_(store) {}

  /// Changes the ballast so that `bytes` are free. Without a number, the disk has no limit.
  void LeaveFree(std::optional<std::uint64_t> bytes) {
    size_ = bytes ? std::optional(used_bytes() + *bytes) : std::nullopt;
    ChargeStore();
  }
  [[nodiscard]] bool has_limit() const { return size_.has_value(); }

  /// Takes the space of what the store has flushed, and ends the process if it does not fit.
  void ChargeStore() {
    SLUICE_CHECK(!size_ || used_bytes() <= *size_, kNoSpace);
    files_.SetCapacity(size_ ? std::optional(*size_ - store_bytes()) : std::nullopt);
  }

  /// Compacts the store, if a copy of its rows leaves `reserve_bytes` free.
  void CompactStore(std::uint64_t reserve_bytes) {
    const std::uint64_t rows = std::min(store_.Stats().memory_bytes, store_bytes());
    if (size_ && used_bytes() + rows + reserve_bytes > *size_) return;
    reclaimed_bytes_ = store_.flushed_bytes() - rows;
    ChargeStore();
  }

 private:
  [[nodiscard]] std::uint64_t store_bytes() const {
    return store_.flushed_bytes() - reclaimed_bytes_;
  }
  [[nodiscard]] std::uint64_t used_bytes() const { return files_.used_bytes() + store_bytes(); }

  env::SimFileSystem& files_;
  const store::ModelStore& store_;
  std::optional<std::uint64_t> size_;  // without the ballast
  std::uint64_t reclaimed_bytes_ = 0;
};

}  // namespace sluice::sim
