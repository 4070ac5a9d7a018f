// SPDX-License-Identifier: Apache-2.0
#pragma once

// Purges a queue. The purge is a watermark: tasks up to that sequence no longer exist for clients.
// Their records and names are erased afterwards in bounded steps, also after a restart.
//
// The name of a purged task stays reserved for tombstone_ttl from the purge, and at least until it
// is erased. After another purge, names that are not erased yet are reserved from that purge on.
//
// Threading: one thread.

#include <span>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Purges all tasks that exist.
void Purge(MachineState& state, QueueRuntime& queue, Time now);

/// After a restart, finds out whether the erasure is unfinished. ResumeCleanup then continues it.
void RestoreCleanup(const MachineState& state, QueueRuntime& queue);
void ResumeCleanup(MachineState& state, QueueRuntime& queue);

void PurgedFound(MachineState& state, QueueRuntime& queue, const FindPurged& request,
                 std::span<const Sequence> sequences, bool is_complete, Time now);

}  // namespace sluice::core
