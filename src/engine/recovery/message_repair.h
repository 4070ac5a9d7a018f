// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of repair.h for topics and subscriptions. It removes the locations of lost messages and
// the delivery records of missing subscriptions or messages. It also corrects each topic's extent,
// which is the range of its stored messages.

#include <string>
#include <vector>

#include "log/log.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// `lost` lists the lost parts of the log. Adds a sentence to `warnings` for each kind of record
/// that was removed or changed (see RepairAfterLoss).
Status RepairMessages(store::Store& store, const std::vector<log::RecoveryReport::Lost>& lost,
                      std::vector<std::string>* warnings);

}  // namespace sluice::engine
