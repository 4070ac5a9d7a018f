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
Status AdoptedDataMissing();
Status HeadDeleted(Offset wanted, Offset first);

// DATA_LOSS: the journal has broken its promise.
Status TailLost(Offset known);
Status OffsetMissing(Offset wanted);

}  // namespace sluice::journal::refusal
