// SPDX-License-Identifier: Apache-2.0
#pragma once

// Changes the record of a key, and keeps its health up to date. The record is in memory together
// with the key's flow, so an attempt needs no read of its own.
//
// Threading: one thread. Failure: none.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Replaces or, without `record`, erases the record of a flow's key.
void StoreKey(MachineState& state, QueueRuntime& queue, Flow& flow,
              std::optional<KeyRecord> record);

/// After a restart, for the key of the first flow and for some of the failing ones.
void RestoreKey(QueueRuntime& queue, const KeyRecord& record);

// These two take the outcome of an attempt of a live task, before that task ends.
void NoteKeySuccess(MachineState& state, QueueRuntime& queue, Flow& flow);
void NoteKeyFailure(MachineState& state, QueueRuntime& queue, Flow& flow, Time dispatch_time,
                    KeyError error);

/// Erases the record of a key that has no settings, tasks or dead letters. Returns true if the key
/// keeps it only because of dead letters.
bool ForgetUnusedKey(MachineState& state, QueueRuntime& queue, Flow& flow);

}  // namespace sluice::core
