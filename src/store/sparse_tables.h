// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds tables that consist mostly of deleted records, and rewrites each of them alone without
// these records. An ordinary compaction frees them only by merging their tombstones down to them,
// for which it copies all live records in between.
//
// The rewrite is a compaction of RocksDB, so it is atomic. It drops a record only if the flushed
// data no longer has the key. Therefore it changes no read, before or after a crash.
//
// Threading: any thread.
// Failure: a rewrite that fails for another reason than space is a background error of the
// database.

#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace sluice::store {

class SparseTables {
 public:
  struct Table {
    std::string name;
    int level = 0;
    double deleted_share = 0;
  };

  struct Search {
    double deleted_share_min = 0;
    /// Whether to include level 0 and the level that it is compacted into.
    bool includes_upper_levels = false;
  };

  struct Found {
    std::vector<Table> tables;  // the sparsest first
    std::size_t reads = 0;      // in tables that are not sparse
  };

  /// Adds what it needs to the options of a database that is yet to be opened.
  explicit SparseTables(rocksdb::Options* options);

  /// Call it before the methods below.
  void Attach(rocksdb::DB* db) { *db_ = db; }
  [[nodiscard]] Found Find(const Search& search) const;
  /// False if there is no space even for the live records, or another compaction has the table.
  [[nodiscard]] bool Rewrite(const Table& table) const;

 private:
  const std::uint64_t table_bytes_min_;
  const std::shared_ptr<std::atomic<rocksdb::DB*>> db_;  // shared with the compaction filter
};

}  // namespace sluice::store
