// SPDX-License-Identifier: Apache-2.0
#include "store/bulk_deletion.h"

#include <string>

#include "base/text.h"

namespace sluice::store {
namespace {

/// A bulk deletion deletes this many keys while it writes fewer bytes of values. A purge writes
/// about 6 bytes per deletion, a steady load of the smallest tasks about 60.
constexpr std::uint64_t kWindowDeletions = 4096;
constexpr std::uint64_t kWindowValueBytes = 32 * kWindowDeletions;

/// Compactions resume at this number of files in level 0. Writes are slowed down at 20.
constexpr std::uint64_t kSuspendedFilesMax = 16;

}  // namespace

bool BulkDeletion::Count(const BatchCounts& batch) {
  window_.deletions += batch.deletions;
  window_.value_bytes += batch.value_bytes;
  if (window_.value_bytes >= kWindowValueBytes) window_ = {};
  if (window_.deletions < kWindowDeletions) return false;
  window_ = {};
  const env::MutexLock lock(mutex_);
  gap_ = absl::ZeroDuration();
  const bool was_active = is_active_.exchange(true);
  UpdateCompactions();
  return !was_active;
}

bool BulkDeletion::Tick(Duration elapsed) {
  const env::MutexLock lock(mutex_);
  gap_ += elapsed;
  UpdateCompactions();
  return gap_ > gap_max_;
}

void BulkDeletion::End() {
  const env::MutexLock lock(mutex_);
  if (gap_ <= gap_max_) return;
  is_active_ = false;
  UpdateCompactions();
}

void BulkDeletion::UpdateCompactions() {
  using Names = rocksdb::DB::Properties;
  if (Number(Names::kNumFilesAtLevelPrefix + "0") >= kSuspendedFilesMax) {
    is_catching_up_ = true;
  } else if (Number(Names::kCompactionPending) == 0 && Number(Names::kNumRunningCompactions) == 0) {
    is_catching_up_ = false;
  }
  const bool suspend = is_active_ && !is_catching_up_;
  if (suspend == are_compactions_suspended_) return;
  // The options change even if their file cannot be written.
  db_.SetOptions({{"disable_auto_compactions", suspend ? "true" : "false"}}).PermitUncheckedError();
  are_compactions_suspended_ = suspend;
}

std::uint64_t BulkDeletion::Number(const std::string& property) const {
  std::string value;
  return db_.GetProperty(property, &value) ? ParseNumber<std::uint64_t>(value).value_or(0) : 0;
}

}  // namespace sluice::store
