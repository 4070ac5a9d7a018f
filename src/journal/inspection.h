// SPDX-License-Identifier: Apache-2.0
#pragma once

// Blocking questions to a journal that no member uses.
//
// Threading: one thread at a time for each journal.
// Failure: UNAVAILABLE if the journal does not respond in time.

#include "env/clock.h"
#include "env/random.h"
#include "journal/member.h"

namespace sluice::journal {

StatusOr<bool> Contains(PolledJournal& journal, const LinkName& link);

/// Whether the journal has the whole history of the cluster, so that an empty node can follow it.
StatusOr<bool> HasWholeHistory(PolledJournal& journal, std::uint64_t cluster_id);

/// Blocks claims if the journal has lost the last frame of `data`. A node calls this before it
/// restarts, because a standby without that frame might otherwise take over in the meantime.
Status HoldIfAhead(PolledJournal& journal, const MemberOptions& options, const LocalData& data,
                   const env::Clock& clock, env::Random& random);

}  // namespace sluice::journal
