// SPDX-License-Identifier: Apache-2.0
#pragma once

// Why a node does not go on with a journal, each with what the operator can do. Going on would lose
// acknowledged work or begin a second history.

#include <cstdint>
#include <string_view>

#include "journal/journal.h"
#include "sluice/status.h"

namespace sluice::journal::refusal {

// FAILED_PRECONDITION: this node and this journal do not belong together.
Status ForeignRecords();
Status OldRecords();
Status OtherName(std::string_view found, std::string_view wanted);
Status OtherCluster(Offset offset);
Status NewerFormat(std::uint32_t found, std::uint32_t format_max);
Status DataOfNoCluster();
/// The node cannot follow the journal for `cause`, and the journal shows no cluster that could
/// help.
Status NoCluster(const Status& cause);

// Why a node is out of sync (README.md).
Status AdoptedDataMissing();
Status HeadDeleted(Offset wanted, Offset first);
Status HistoryReplaced();

// DATA_LOSS: a record has disappeared. A running node restarts to compare its data with the
// journal.
Status TailLost(Offset known);
Status OffsetMissing(Offset wanted);
[[nodiscard]] bool IsMissingRecord(const Status& status);

}  // namespace sluice::journal::refusal
