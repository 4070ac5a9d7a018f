// SPDX-License-Identifier: Apache-2.0
#pragma once

// Merges the small tables that flushes leave in level 0 with each other.
//
// A quiet server flushes a few kilobytes twice a minute. Each such table spans all families of
// keys, so compacting eight of them copies the whole next level, which has up to 256 MiB. Merging
// keeps their number below that trigger until they are worth the copy. Reads therefore never have
// to search more tables than on a busy server.
//
// Threading: any thread, but a flush during a merge can still trigger the compaction.
// Failure: a merge that fails for another reason than space is a background error of the database.

#include <rocksdb/db.h>
#include <rocksdb/table_properties.h>

#include <memory>

namespace sluice::store {

/// Call it after each flush. While compactions have no space (stalled_compactions.h), merging is
/// the only way to keep the number of tables small.
void MergeSmallTables(rocksdb::DB& db, bool are_compactions_stalled);

/// Has RocksDB compact a merged table that has gathered many range deletions. A merge cannot drop
/// them, and an open table keeps all of them in memory.
[[nodiscard]] std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeRangeDeletionLimit();

}  // namespace sluice::store
