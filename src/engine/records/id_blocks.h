// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stores id blocks, which map sequence numbers to the ids that clients see (core/id_map.h). Also
// chooses the number at which the ids of a process begin (docs/adr/0029).
//
// Threading: only the lane's thread calls these functions.
// Failure: decoders return the errors that task_records.h describes.

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "core/id_map.h"
#include "core/incarnation.h"
#include "engine/ledger/overlay.h"
#include "sluice/status.h"
#include "sluice/time.h"
#include "store/store.h"

namespace sluice::engine {

/// The store key of a block names its owner, which is normally the incarnation of a topic. The
/// blocks of task ids, which all queues share, have this owner instead. No topic has this
/// incarnation.
inline constexpr core::Incarnation kTaskIdOwner = 0;

struct IdSources {
  std::uint64_t stored_next_id = 0;  // Checkpoint::next_id
  std::uint64_t data_key = 0;        // Checkpoint::generated_id_key
  Time clock;
  bool is_clock_virtual = false;
  std::uint64_t random = 0;
};

/// Returns a number of 19 digits that is not less than `stored_next_id`. If the data was restored
/// from a backup, the number also avoids the ids that were issued after that backup, although the
/// data has no record of them.
[[nodiscard]] std::uint64_t FirstIdOfProcess(const IdSources& sources);

/// Writes the record of a block. The record is written again in every frame that uses the block.
/// Ids thus stay the same even if an earlier frame is lost and an operator accepts that loss.
void WriteIdBlock(core::Incarnation owner, const core::IdBlock& block, Overlay* overlay);

/// Visits the blocks of each owner in ascending order.
Status ReadIdBlocks(const store::Store& store,
                    absl::FunctionRef<void(core::Incarnation, const core::IdBlock&)> visit);

}  // namespace sluice::engine
