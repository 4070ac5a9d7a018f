// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stores the id blocks of core/id_map.h, and chooses where the ids of a process begin
// (docs/adr/0029).
//
// Threading: the lane's thread. Failure: as in task_records.h.

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "core/id_map.h"
#include "core/incarnation.h"
#include "engine/ledger/overlay.h"
#include "sluice/status.h"
#include "sluice/time.h"
#include "store/store.h"

namespace sluice::engine {

/// Stands for the tasks of all queues in the key of a block. No topic has this incarnation.
inline constexpr core::Incarnation kTaskIdOwner = 0;

struct IdSources {
  std::uint64_t stored_next_id = 0;  // Checkpoint::next_id
  std::uint64_t data_key = 0;        // Checkpoint::generated_id_key
  Time clock;
  bool is_clock_virtual = false;
  std::uint64_t random = 0;
};

/// Returns a number of 19 digits that is not less than `stored_next_id`. It also avoids the ids
/// that were issued after the data were backed up, of which the data know nothing.
[[nodiscard]] std::uint64_t FirstIdOfProcess(const IdSources& sources);

/// Every frame that uses a block writes it again, so that the accepted loss of an earlier frame
/// changes no id.
void WriteIdBlock(core::Incarnation owner, const core::IdBlock& block, Overlay* overlay);

/// Visits the blocks of each owner in ascending order.
Status ReadIdBlocks(const store::Store& store,
                    absl::FunctionRef<void(core::Incarnation, const core::IdBlock&)> visit);

}  // namespace sluice::engine
