// SPDX-License-Identifier: Apache-2.0
#pragma once

// The errors with which a node refuses to follow a journal, because following it would lose
// acknowledged work or let the nodes' data diverge. Where the operator has to act, the message says
// how.

#include <cstdint>
#include <string_view>

#include "journal/journal.h"
#include "sluice/status.h"

namespace sluice::journal::refusal {

// These errors mean that the node and the journal do not belong together. Their code is
// FAILED_PRECONDITION, except that NoCluster keeps the code of its cause.
Status ForeignRecords();
Status OldRecords();
Status OtherName(std::string_view found, std::string_view wanted);
Status OtherCluster(Offset offset);
Status NewerFormat(std::uint32_t found, std::uint32_t format_max);
Status DataOfNoCluster();
/// The node cannot follow the journal because of `cause`, and the journal has no records of a
/// cluster that could repair the node.
Status NoCluster(const Status& cause);

// These errors explain why a node is out of sync and needs a copy of another node's data
// (README.md).
Status AdoptedDataMissing();
Status HeadDeleted(Offset wanted, Offset first);
Status HistoryReplaced();

// These errors have the code DATA_LOSS, and mean that a record has disappeared. A running node then
// restarts, to compare its data with the journal.
Status TailLost(Offset known);
Status OffsetMissing(Offset wanted);
[[nodiscard]] bool IsMissingRecord(const Status& status);

}  // namespace sluice::journal::refusal
