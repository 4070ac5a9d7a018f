// SPDX-License-Identifier: Apache-2.0
#include "store/sparse_tables.h"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/metadata.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "store/key_samples.h"
#include "store/small_compaction.h"

namespace sluice::store {
namespace {

/// Tables below this fraction of a write buffer are left to ordinary compactions.
constexpr std::uint64_t kSmallTableDivisor = 16;

/// A deletion that is only in a memtable does not count: a crash would undo it.
bool IsDurablyDeleted(rocksdb::DB& db, const rocksdb::Slice& key, bool fills_cache) {
  rocksdb::ReadOptions read;
  read.read_tier = rocksdb::kPersistedTier;
  read.fill_cache = fills_cache;
  rocksdb::PinnableSlice value;
  return db.Get(read, db.DefaultColumnFamily(), key, &value).IsNotFound();
}

/// RocksDB replaces a filtered record with a tombstone unless no older version can exist.
class DeletedRecordFilter final : public rocksdb::CompactionFilter {
 public:
  explicit DeletedRecordFilter(rocksdb::DB& db) : db_(db) {}

  bool Filter(int /*level*/, const rocksdb::Slice& key, const rocksdb::Slice& /*value*/,
              std::string* /*new_value*/, bool* /*is_changed*/) const override {
    // Consecutive keys have their tombstones in the same block.
    return IsDurablyDeleted(db_, key, /*fills_cache=*/true);
  }
  [[nodiscard]] const char* Name() const override { return "DeletedRecordFilter"; }

 private:
  rocksdb::DB& db_;
};

class DeletedRecordFilterFactory final : public rocksdb::CompactionFilterFactory {
 public:
  explicit DeletedRecordFilterFactory(std::shared_ptr<std::atomic<rocksdb::DB*>> db)
      : db_(std::move(db)) {}

  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& /*context*/) override {
    // Ordinary compactions do not pay for a read per key.
    if (!ShrinkingCompaction::IsOnThisThread()) return nullptr;
    return std::make_unique<DeletedRecordFilter>(*db_->load());
  }
  [[nodiscard]] const char* Name() const override { return "DeletedRecordFilter"; }

 private:
  const std::shared_ptr<std::atomic<rocksdb::DB*>> db_;
};

std::string_view BaseName(std::string_view path) { return path.substr(path.rfind('/') + 1); }

/// The first level below level 0 that has tables.
int BaseLevel(const std::vector<rocksdb::LiveFileMetaData>& files) {
  int base = 0;
  for (const rocksdb::LiveFileMetaData& file : files) {
    if (file.level > 0 && (base == 0 || file.level < base)) base = file.level;
  }
  return base;
}

std::vector<std::string> KeysToProbe(const rocksdb::LiveFileMetaData& file,
                                     const rocksdb::TableProperties& properties) {
  std::vector<std::string> keys = KeySamplesOf(properties);
  // A table of an earlier release. If its ends mislead, it is rewritten once and has samples then.
  if (keys.empty() && 2 * properties.raw_value_size > file.size) {
    keys = {file.smallestkey, file.largestkey};
  }
  return keys;
}

/// Returns zero as soon as `share_min` is out of reach, and then adds the reads to `*reads`.
double DeletedShare(rocksdb::DB& db, const std::vector<std::string>& keys, double share_min,
                    std::size_t* reads) {
  double share = keys.empty() ? 0 : 1;
  std::size_t left = keys.size();
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (!keys[i].empty() && IsDurablyDeleted(db, keys[i], /*fills_cache=*/false)) continue;
    share = static_cast<double>(--left) / static_cast<double>(keys.size());
    if (share < share_min) {
      *reads += i + 1;
      return 0;
    }
  }
  return share;
}

}  // namespace

SparseTables::SparseTables(rocksdb::Options* options)
    : table_bytes_min_(options->write_buffer_size / kSmallTableDivisor),
      db_(std::make_shared<std::atomic<rocksdb::DB*>>(nullptr)) {
  options->table_properties_collector_factories.push_back(MakeKeySampler());
  options->compaction_filter_factory = std::make_shared<DeletedRecordFilterFactory>(db_);
  options->periodic_compaction_seconds = 0;  // with a filter, the default would be 30 days
}

SparseTables::Found SparseTables::Find(const Search& search) const {
  rocksdb::DB& db = *db_->load();
  std::vector<rocksdb::LiveFileMetaData> files;
  db.GetLiveFilesMetaData(&files);
  rocksdb::TablePropertiesCollection by_path;
  if (!db.GetPropertiesOfAllTables(&by_path).ok()) return {};
  std::map<std::string_view, const rocksdb::TableProperties*> by_name;
  for (const auto& [path, properties] : by_path) by_name.emplace(BaseName(path), properties.get());

  const int level_min = search.includes_upper_levels ? 0 : BaseLevel(files) + 1;
  Found found;
  for (const rocksdb::LiveFileMetaData& file : files) {
    if (file.level < level_min || file.being_compacted) continue;
    const auto properties = by_name.find(BaseName(file.name));
    if (properties == by_name.end()) continue;  // compacted in the meantime
    // Tombstones whose records were dropped overlap nothing, so RocksDB moves their table to the
    // last level without rewriting it. They hide nothing there.
    const bool has_stale_tombstones =
        file.level == db.NumberLevels() - 1 &&
        2 * properties->second->num_deletions > properties->second->num_entries;
    if (has_stale_tombstones && 2 * properties->second->raw_value_size < file.size) {
      found.tables.push_back({file.name, file.level, search.deleted_share_min});
      continue;
    }
    if (file.size < table_bytes_min_) continue;
    const double share = DeletedShare(db, KeysToProbe(file, *properties->second),
                                      search.deleted_share_min, &found.reads);
    if (share > 0) found.tables.push_back({file.name, file.level, share});
  }
  std::sort(found.tables.begin(), found.tables.end(),
            [](const Table& a, const Table& b) { return a.deleted_share > b.deleted_share; });
  return found;
}

bool SparseTables::Rewrite(const Table& table) const {
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as the database has it
  const ShrinkingCompaction shrinking;
  return db_->load()->CompactFiles(options, {table.name}, table.level).ok();
}

}  // namespace sluice::store
