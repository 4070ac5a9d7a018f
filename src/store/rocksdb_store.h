// SPDX-License-Identifier: Apache-2.0
#pragma once

// The store in RocksDB: one column family and no write-ahead log, since the server's log replays
// what a crash loses. rocksdb_options.h has the settings.
//
// Threading: as `Store`; RocksDB adds two background threads, and space_reclaimer.h one.
// Ownership: the folder is locked while the store exists.
// Failure: final, as in `Store`. So is RESOURCE_EXHAUSTED for a full disk: callers must refuse work
// before the disk is full.

#include <memory>

#include "sluice/status.h"
#include "store/rocksdb_options.h"
#include "store/store.h"

namespace sluice::store {

/// Opens or creates the store.
/// Errors: NOT_FOUND when there is none and create_if_missing is off; FAILED_PRECONDITION
/// when another process or store has it open; DATA_LOSS; RESOURCE_EXHAUSTED; INTERNAL.
StatusOr<std::unique_ptr<Store>> OpenRocksDb(const RocksDbOptions& options);

}  // namespace sluice::store
