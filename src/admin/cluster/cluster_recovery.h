// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes an operator's choices for recovering a cluster whose journal has lost its most recent
// records: the sources from which it can continue (the journal, or the data of a node), and the
// changes that each choice would lose.
//
// Threading: the functions are pure, so any thread may call them.

#include <string_view>

#include "journal/repair_state.h"
#include "responses/server.h"

namespace sluice::admin {

[[nodiscard]] std::string_view NameOf(journal::ReplicaState replica_state);

[[nodiscard]] responses::ClusterRecovery DescribeRecovery(const journal::RepairState& state);

}  // namespace sluice::admin
