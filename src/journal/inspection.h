// SPDX-License-Identifier: Apache-2.0
#pragma once

// Synchronous queries on a journal. They need a connection of their own, which no running Member
// (member.h) may use.
//
// Threading: one thread at a time for each journal.
// Failure: UNAVAILABLE if the journal does not respond within 10 seconds.

#include "journal/member.h"
#include "sluice/env/clock.h"
#include "sluice/env/random.h"

namespace sluice::journal {

StatusOr<bool> Contains(PolledJournal& journal, const LinkName& link);

/// Whether the journal has the whole history of the cluster, so that an empty node can follow it.
StatusOr<bool> HasWholeHistory(PolledJournal& journal, std::uint64_t cluster_id);

/// Writes a hold if the journal has lost the last frame of `data`. A hold is a record that keeps
/// other nodes from claiming ownership. A node calls this before it restarts, because a standby
/// without that frame might otherwise take over in the meantime.
Status HoldIfAhead(PolledJournal& journal, const MemberOptions& options, const LocalData& data,
                   const env::Clock& clock, env::Random& random);

}  // namespace sluice::journal
