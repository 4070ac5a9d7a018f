// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of repair.h for topics and subscriptions: removes the locations of lost messages and
// the deliveries of what does not exist, and corrects the topics' extents.

#include <string>
#include <vector>

#include "log/log.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// As RepairAfterLoss.
Status RepairMessages(store::Store& store, const std::vector<log::RecoveryReport::Lost>& lost,
                      std::vector<std::string>* warnings);

}  // namespace sluice::engine
