// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes the store's records consistent again after the loss of log frames.
//
// Changes are absolute values, so the remaining frames are still valid by themselves. But some of
// their records depend on records in the lost frames. For example, a schedule entry may belong to a
// task that was never created, a task count may include a task that has ended, or a subscription
// may have acknowledged messages that no longer exist. The core trusts its records, and would end
// the process for any of these inconsistencies.
//
// The repair removes the records that depend on lost records, and recomputes the counts. It reads
// all tasks. A second run changes nothing.
//
// Threading: one thread, before the lane exists.
// Failure: errors of the store are returned, and DATA_LOSS for records that cannot be read.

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
