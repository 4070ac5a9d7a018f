// SPDX-License-Identifier: Apache-2.0
#include "store/stalled_compactions.h"

#include <limits>
#include <vector>

#include "base/text.h"
#include "env/sleep.h"
#include "store/compaction_space.h"

namespace sluice::store {
namespace {

/// Small files are merged from this number of files in level 0 on, and at least so many of them.
constexpr std::size_t kFilesMax = 16;
constexpr std::size_t kMergedFilesMin = 8;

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
                      {kSlowAtBytes, std::to_string(options.soft_pending_compaction_bytes_limit)}},
      merged_bytes_max_(options.write_buffer_size) {}

void StalledCompactions::OnBackgroundError(rocksdb::BackgroundErrorReason reason,
                                           rocksdb::Status* error) {
  (IsCompactionWithoutRoom(reason, *error) ? is_waiting_ : has_failed_) = true;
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

void StalledCompactions::MergeSmallFiles(rocksdb::DB& db) const {
  if (!is_waiting_) return;
  rocksdb::ColumnFamilyMetaData meta;
  db.GetColumnFamilyMetaData(&meta);
  const std::vector<rocksdb::SstFileMetaData>& files = meta.levels.front().files;
  if (files.size() < kFilesMax) return;
  std::vector<std::string> merged;
  std::uint64_t bytes = 0;
  for (const rocksdb::SstFileMetaData& file : files) {  // the newest first
    bytes += file.size;
    if (bytes > merged_bytes_max_) break;
    merged.push_back(file.name);
  }
  if (merged.size() < kMergedFilesMin) return;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as the database has it
  const SmallCompaction small;
  // Fails without space or while another compaction has these files; the next flush tries again.
  db.CompactFiles(options, merged, /*output_level=*/0).PermitUncheckedError();
}

}  // namespace sluice::store
