// SPDX-License-Identifier: Apache-2.0
#pragma once

// Gives the simulated disk a size, which the log's files, the model store, the reserve file and the
// ballast of another program share. The store takes the size of every batch that it has flushed,
// and gives space back only in a compaction.
//
// Ownership: the files and the store must outlive it.

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/disk_reserve.h"
#include "env/sim/file_system.h"
#include "env/space_reserve.h"
#include "sluice/status.h"
#include "store/keys.h"
#include "store/model_store.h"

namespace sluice::sim {

inline constexpr char kNoSpace[] = "a write finds no space";

class SizedDisk final : public env::SpaceReserve, private store::Batch::Visitor {
 public:
  SizedDisk(env::SimFileSystem& files, const store::ModelStore& store, std::uint64_t file_bytes)
      : SpaceReserve(file_bytes), files_(files), store_(store) {
    Refill();
  }

  /// Changes the ballast so that `bytes` are free. Without a number, the disk has no limit.
  void LeaveFree(std::optional<std::uint64_t> bytes) {
    size_ = bytes ? std::optional(used_bytes() + *bytes) : std::nullopt;
    UpdateCapacity();
  }
  [[nodiscard]] bool has_limit() const { return size_.has_value(); }
  [[nodiscard]] std::uint64_t store_bytes() const {
    return store_.flushed_bytes() - reclaimed_bytes_;
  }
  /// While the file is lost, it holds nothing, and the other program has its space.
  void set_is_file_lost(bool is_lost) {
    is_file_lost_ = is_lost;
    Refill();
  }

  /// Finds the space for `bytes` more of the store, beyond what it has flushed.
  Status AllocateForStore(std::uint64_t bytes) {
    const Status status = Spend(bytes, [&] {
      if (size_ && used_bytes() + bytes > *size_) return ResourceExhausted("the disk is full");
      allocated_bytes_ = bytes;
      return Status();
    });
    allocated_bytes_ = 0;
    return status;
  }
  /// Takes the space of what the store has flushed.
  void OnFlushed() {
    rows_bytes_max_ = std::max(rows_bytes_max_, rows_bytes());
    Refill();
    UpdateCapacity();
  }

  /// Notes what the batch overwrites of the few records that every frame, delivery and job
  /// rewrites. Merges of small tables drop those versions. A backlog of tasks is too large for
  /// them.
  void OnApplied(const store::Batch& batch) {
    SLUICE_CHECK(batch.Visit(*this).ok(), "the batch is whole");
  }
  void MergeSmallTables(std::uint64_t reserve_bytes) {
    if (size_ && MayRewriteTable(reserve_bytes)) Reclaim(std::exchange(overwritten_bytes_, 0));
  }

  /// Drops all that was overwritten or deleted, if a copy of the store's rows leaves
  /// `reserve_bytes` free. Otherwise, once half of the reserve is spent, it rewrites the tables
  /// whose content was deleted, one small table at a time.
  void CompactStore(std::uint64_t reserve_bytes) {
    const std::uint64_t rows = rows_bytes();
    if (!size_ || used_bytes() + rows + reserve_bytes <= *size_) {
      overwritten_bytes_ = rows_bytes_max_ = 0;
      Reclaim(store_bytes());
    } else if (free_bytes() < reserve_bytes / 2 && MayRewriteTable(reserve_bytes)) {
      Reclaim(std::max(std::exchange(rows_bytes_max_, 0), rows) - rows);
    }
  }

 private:
  void Put(std::string_view key, std::string_view value) override {
    using enum store::Family;
    constexpr std::array kRewritten = {kMeta, kCluster, kDelivery, kJobProgress};
    if (std::ranges::contains(kRewritten, static_cast<store::Family>(key.front())))
      overwritten_bytes_ +=
          std::exchange(record_bytes_[std::string(key)], key.size() + value.size());
  }
  void Delete(std::string_view /*key*/) override {}
  void DeleteRange(std::string_view /*from*/, std::string_view /*to*/) override {}

  [[nodiscard]] bool MayRewriteTable(std::uint64_t reserve_bytes) const {
    return store_.unflushed_count() == 0 &&
           file_bytes_ + free_bytes() > FreeBytesLeftByMoves(reserve_bytes);
  }
  void Reclaim(std::uint64_t bytes) {
    reclaimed_bytes_ += std::min(bytes, store_bytes() - rows_bytes());
    OnFlushed();
  }

  std::uint64_t Resize(std::uint64_t wanted) override {
    file_bytes_ = 0;
    if (!is_file_lost_) file_bytes_ = size_ ? std::min(wanted, free_bytes()) : wanted;
    UpdateCapacity();
    return file_bytes_;
  }
  void UpdateCapacity() {
    files_.SetCapacity(size_ ? std::optional(files_.used_bytes() + free_bytes()) : std::nullopt);
  }

  [[nodiscard]] std::uint64_t rows_bytes() const {
    return std::min(store_.Stats().memory_bytes, store_bytes());
  }
  [[nodiscard]] std::uint64_t used_bytes() const {
    return files_.used_bytes() + store_bytes() + file_bytes_ + allocated_bytes_;
  }
  /// Requires: has_limit().
  [[nodiscard]] std::uint64_t free_bytes() const { return *size_ - std::min(*size_, used_bytes()); }

  env::SimFileSystem& files_;
  const store::ModelStore& store_;
  std::optional<std::uint64_t> size_;  // without the ballast
  std::uint64_t file_bytes_ = 0;
  bool is_file_lost_ = false;
  std::uint64_t allocated_bytes_ = 0;  // for the store, until the reserve has taken back the rest
  std::uint64_t reclaimed_bytes_ = 0;
  std::uint64_t rows_bytes_max_ = 0;  // since the last compaction
  std::map<std::string, std::uint64_t> record_bytes_;
  std::uint64_t overwritten_bytes_ = 0;
};

}  // namespace sluice::sim
