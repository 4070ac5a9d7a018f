// SPDX-License-Identifier: Apache-2.0
#pragma once

// The additional records in the store of a cluster's node (docs/format/records.md): the node's
// position in the journal, and the values that an owner shares with later owners.
//
// Threading: any thread that may use the store may call these functions.
// Failure: decoders return the errors that task_records.h describes.

#include <cstdint>
#include <string>
#include <string_view>

#include "journal/member.h"
#include "sluice/status.h"
#include "store/batch.h"
#include "store/store.h"

namespace sluice::engine {

/// Adds the record of the journal position to `batch`. `position` is already encoded. `epoch` is
/// the count of server starts, from the checkpoint of the same frame. If a server later runs on
/// this data outside the cluster, the count changes, and ReadLocalData notices that.
void PutJournalPosition(std::string_view position, std::uint64_t epoch, store::Batch* batch);
/// Reads how far the store has followed the journal. Once a server has run on the data without its
/// cluster, the data no longer has a position.
StatusOr<journal::LocalData> ReadLocalData(const store::Store& store);

/// Requires: `name` is not empty.
[[nodiscard]] std::string SharedValueKey(std::string_view name);
/// Errors: NOT_FOUND for a value that was never written.
StatusOr<std::string> ReadSharedValue(const store::Store& store, std::string_view name);

}  // namespace sluice::engine
