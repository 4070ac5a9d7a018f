// SPDX-License-Identifier: Apache-2.0
#include "store/stalled_compactions.h"

#include <cstdint>
#include <limits>

#include "base/text.h"
#include "env/sleep.h"

namespace sluice::store {
namespace {

constexpr char kSlowAtFiles[] = "level0_slowdown_writes_trigger";
constexpr char kSlowAtBytes[] = "soft_pending_compaction_bytes_limit";

/// Writes wait from this number of files in level 0 on, which is RocksDB's default.
constexpr int kFilesToStopWrites = 36;

std::int64_t Property(rocksdb::DB& db, const std::string& name) {
  std::string value;
  return db.GetProperty(name, &value) ? ParseNumber<std::int64_t>(value).value_or(0) : 0;
}

}  // namespace

bool IsCompactionWithoutRoom(rocksdb::BackgroundErrorReason reason, const rocksdb::Status& error) {
  return reason == rocksdb::BackgroundErrorReason::kCompaction && error.IsNoSpace();
}

StalledCompactions::StalledCompactions(const rocksdb::Options& options)
    : default_limits_{{kSlowAtFiles, std::to_string(options.level0_slowdown_writes_trigger)},
                      {kSlowAtBytes, std::to_string(options.soft_pending_compaction_bytes_limit)}} {
}

void StalledCompactions::OnBackgroundError(rocksdb::BackgroundErrorReason reason,
                                           rocksdb::Status* error) {
  if (IsCompactionWithoutRoom(reason, *error)) {
    is_waiting_ = true;
  } else {
    has_failed_ = true;
  }
}

void StalledCompactions::OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) {
  if (info.new_bg_error.ok()) is_waiting_ = false;
}

void StalledCompactions::WaitForCompactions(rocksdb::DB& db) const {
  using Names = rocksdb::DB::Properties;
  static const std::string kFiles = Names::kNumFilesAtLevelPrefix + "0";
  const auto must_wait = [&] {
    return !is_waiting_ && !has_failed_ && Property(db, kFiles) >= kFilesToStopWrites;
  };
  if (!must_wait()) return;
  // The count also grows when a compaction is not even started for lack of space.
  const std::int64_t errors = Property(db, Names::kBackgroundErrors);
  while (must_wait() && Property(db, Names::kBackgroundErrors) == errors) {
    env::SleepFor(absl::Milliseconds(1));
  }
}

void StalledCompactions::AdjustWriteLimits(rocksdb::DB& db) {
  WaitForCompactions(db);
  const bool is_waiting = is_waiting_;
  if (is_waiting != are_limits_lifted_) SetWriteLimits(db, is_waiting);
}

void StalledCompactions::SetWriteLimits(rocksdb::DB& db, bool are_lifted) {
  const env::MutexLock lock(mutex_);
  if (are_lifted == are_limits_lifted_) return;
  const std::string never = std::to_string(std::numeric_limits<int>::max());
  const Settings lifted{{kSlowAtFiles, never}, {kSlowAtBytes, "0"}};
  // A failure of the disk is a background error, which the next write reports.
  db.SetOptions(are_lifted ? lifted : default_limits_).PermitUncheckedError();
  are_limits_lifted_ = are_lifted;
}

}  // namespace sluice::store
