// SPDX-License-Identifier: Apache-2.0
#pragma once

// Maintains the stored record of a key, which holds the key's settings and health. The record is
// loaded together with the key's flow (its tasks and their scheduling state), so an attempt needs
// no extra read for it.
//
// Threading: one thread. Failure: none.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Stores `record` as the record of the flow's key. If `record` is unset, erases the key's record.
void StoreKey(MachineState& state, QueueRuntime& queue, Flow& flow,
              std::optional<KeyRecord> record);

/// Restores what a queue keeps in memory about a key after a restart. It is called for the key of
/// the queue's first flow, which is always in memory, and for a sample of the failing keys.
void RestoreKey(QueueRuntime& queue, const KeyRecord& record);

// These two functions update a key's health with the outcome of an attempt. Call them only for a
// live task, and before ending that task.
void NoteKeySuccess(MachineState& state, QueueRuntime& queue, Flow& flow);
void NoteKeyFailure(MachineState& state, QueueRuntime& queue, Flow& flow, Time dispatch_time,
                    KeyError error);

/// Erases the key's record if the key has no settings, tasks or dead letters.
void EraseKeyRecordIfUnused(MachineState& state, QueueRuntime& queue, Flow& flow);

/// Returns whether the key has a record, and only its dead letters prevent the record's erasure.
[[nodiscard]] bool IsKeptForDeadLetters(const MachineState& state, const QueueRuntime& queue,
                                        const Flow& flow);

}  // namespace sluice::core
