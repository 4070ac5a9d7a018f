// SPDX-License-Identifier: Apache-2.0
#pragma once

// A sample of each table's keys, stored as a property of the table (docs/format/store.md). The keys
// are evenly spaced by bytes, so the share of them that was deleted later estimates the share of
// the table that a rewrite would free.
//
// Threading: any thread.

#include <rocksdb/table_properties.h>

#include <memory>
#include <string>
#include <vector>

namespace sluice::store {

/// For `Options::table_properties_collector_factories`.
[[nodiscard]] std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeKeySampler();

/// Fewer than 16 keys; an empty one stands for a tombstone. None if the table was written without
/// the sampler.
[[nodiscard]] std::vector<std::string> KeySamplesOf(const rocksdb::TableProperties& table);

}  // namespace sluice::store
