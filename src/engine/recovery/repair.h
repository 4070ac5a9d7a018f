// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes the store's records consistent again after the loss of log frames.
//
// Changes are absolute values, so the remaining frames are still valid by themselves. But some of
// their records depend on records in the lost frames: a schedule entry of a task that was never
// created, a task count that misses an end, a subscription's acknowledgements of messages that no
// longer exist. The core trusts its records and would end the process for any of these.
//
// Dependent records are removed and counts are computed again. A second run changes nothing.
//
// Threading: one thread, before the lane exists. Reads all tasks.
// Failure: the store's errors, and DATA_LOSS for records that cannot be read.

#include <string>
#include <vector>

#include "log/log.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// `lost` comes from the log's recovery report. Adds a sentence to `warnings` for each kind of
/// record that was removed or changed.
Status RepairAfterLoss(store::Store& store, const std::vector<log::RecoveryReport::Lost>& lost,
                       std::vector<std::string>* warnings);

}  // namespace sluice::engine
