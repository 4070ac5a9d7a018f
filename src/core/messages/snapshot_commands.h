// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements the commands that create, update, get, list and delete snapshots.

#include "core/messages/state.h"

namespace sluice::core {

/// Requires: the snapshot exists.
void EraseSnapshot(MessageState& s, const SnapshotName& name);

}  // namespace sluice::core
