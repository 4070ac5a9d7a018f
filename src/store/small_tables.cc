// SPDX-License-Identifier: Apache-2.0
#include "store/small_tables.h"

#include <rocksdb/metadata.h>
#include <rocksdb/options.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "store/small_compaction.h"

namespace sluice::store {
namespace {

/// Level 0 is worth a compaction when the next level is at most this many times as large. A busy
/// server gets there without any merge.
constexpr std::uint64_t kNextLevelRatioMax = 8;
/// A merge takes in an older table that is at most this many times as large as the newer ones
/// together. Over a thousand equal flushes, each byte is then written about six times.
constexpr std::uint64_t kOlderTableRatioMax = 2;

/// Without compactions, tables are merged from this number on, and at least so many of them.
constexpr std::size_t kStalledTablesMax = 16;
constexpr std::size_t kStalledMergeMin = 8;

/// They take about 8 MB of memory. Each topic that is in use leaves one every few seconds.
constexpr std::uint64_t kRangeDeletionsMax = 32'768;

/// How many of the newest tables to merge, so that the next flush triggers no wasteful compaction.
std::size_t CountToPostponeCompaction(rocksdb::DB& db, const rocksdb::ColumnFamilyMetaData& meta) {
  const rocksdb::LevelMetaData& first = meta.levels.front();
  const auto trigger = static_cast<std::size_t>(db.GetOptions().level0_file_num_compaction_trigger);
  std::uint64_t next = 0;
  if (first.files.size() + 1 != trigger ||
      !db.GetIntProperty(rocksdb::DB::Properties::kBaseLevel, &next) ||
      next >= meta.levels.size() || meta.levels[next].size <= kNextLevelRatioMax * first.size) {
    return 0;
  }
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  for (const rocksdb::SstFileMetaData& file : first.files) {
    if (count >= 2 && file.size > kOlderTableRatioMax * bytes) break;
    bytes += file.size;
    ++count;
  }
  return count;
}

/// How many of the newest tables to merge on a full disk, which needs no more space than a flush.
std::size_t CountWhileStalled(rocksdb::DB& db, const rocksdb::ColumnFamilyMetaData& meta) {
  const std::vector<rocksdb::SstFileMetaData>& files = meta.levels.front().files;
  if (files.size() < kStalledTablesMax) return 0;
  const std::uint64_t bytes_max = db.GetOptions().write_buffer_size;
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  for (const rocksdb::SstFileMetaData& file : files) {
    bytes += file.size;
    if (bytes > bytes_max) break;
    ++count;
  }
  return count < kStalledMergeMin ? 0 : count;
}

class RangeDeletionLimit final : public rocksdb::TablePropertiesCollector {
 public:
  rocksdb::Status AddUserKey(const rocksdb::Slice& /*key*/, const rocksdb::Slice& /*value*/,
                             rocksdb::EntryType type, rocksdb::SequenceNumber /*sequence*/,
                             std::uint64_t /*file_size*/) override {
    if (type == rocksdb::kEntryRangeDeletion) ++count_;
    return rocksdb::Status::OK();
  }
  [[nodiscard]] bool NeedCompact() const override {
    return is_merged_ && count_ >= kRangeDeletionsMax;
  }

  rocksdb::Status Finish(rocksdb::UserCollectedProperties* /*properties*/) override {
    return rocksdb::Status::OK();
  }
  [[nodiscard]] rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }
  [[nodiscard]] const char* Name() const override { return "RangeDeletionLimit"; }

 private:
  // The tables of a busy server's flushes are compacted soon enough.
  const bool is_merged_ = SmallCompaction::IsOnThisThread();
  std::uint64_t count_ = 0;
};

class RangeDeletionLimitFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new RangeDeletionLimit();
  }
  [[nodiscard]] const char* Name() const override { return "RangeDeletionLimit"; }
};

}  // namespace

void MergeSmallTables(rocksdb::DB& db, bool are_compactions_stalled) {
  rocksdb::ColumnFamilyMetaData meta;
  db.GetColumnFamilyMetaData(&meta);
  std::vector<std::string> names(are_compactions_stalled ? CountWhileStalled(db, meta)
                                                         : CountToPostponeCompaction(db, meta));
  if (names.empty()) return;
  // Level 0 lists the newest table first.
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = meta.levels.front().files[i].name;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as the database has it
  const SmallCompaction small;
  // Fails without space or while another compaction has these tables, which loses nothing.
  db.CompactFiles(options, names, /*output_level=*/0).PermitUncheckedError();
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeRangeDeletionLimit() {
  return std::make_shared<RangeDeletionLimitFactory>();
}

}  // namespace sluice::store
