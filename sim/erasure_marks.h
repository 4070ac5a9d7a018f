// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lets the simulator see whether erased data has left the log. Each simulated erasure puts a unique
// text, its mark, into the frame that counts the erasure.

#include <cstdint>
#include <string>

#include "engine/lane/lane.h"
#include "env/file_system.h"
#include "store/store.h"

namespace sluice::sim {

/// Writes the erasure with this number, which must be higher than all earlier numbers.
void WriteErasure(engine::Lane& lane, std::uint64_t number);

/// Returns DATA_LOSS if the store says that an erasure is swept, but the log still has its mark or
/// an earlier one. Files that cannot be read are skipped, because the disk may have failed.
Status CheckSweptMarksAreGone(const store::Store& store, env::FileSystem& disk,
                              const std::string& log_dir);

}  // namespace sluice::sim
