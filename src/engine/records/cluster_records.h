// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the store of a cluster's node has besides the state machines (docs/format/records.md): its
// position in the journal, and the values that owners share.
//
// Threading: as the store. Failure: as in task_records.h.

#include <cstdint>
#include <string>
#include <string_view>

#include "journal/member.h"
#include "sluice/status.h"
#include "store/batch.h"
#include "store/store.h"

namespace sluice::engine {

/// `position`: encoded. `epoch`: that of the checkpoint of the same frame.
void PutJournalPosition(std::string_view position, std::uint64_t epoch, store::Batch* batch);
/// Data on which a server has run without its cluster have no position any more.
StatusOr<journal::LocalData> ReadLocalData(const store::Store& store);

/// Requires: a name that is not empty.
[[nodiscard]] std::string SharedValueKey(std::string_view name);
/// Errors: NOT_FOUND for a value that was never written.
StatusOr<std::string> ReadSharedValue(const store::Store& store, std::string_view name);

}  // namespace sluice::engine
