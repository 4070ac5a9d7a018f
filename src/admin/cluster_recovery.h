// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes to an operator the histories from which a cluster can continue.
//
// Pure functions; any thread.

#include <string_view>

#include "journal/repair_state.h"
#include "responses/server.h"

namespace sluice::admin {

[[nodiscard]] std::string_view NameOf(journal::Standing standing);

[[nodiscard]] responses::ClusterRecovery DescribeRecovery(const journal::RepairState& state);

}  // namespace sluice::admin
