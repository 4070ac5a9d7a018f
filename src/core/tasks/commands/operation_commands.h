// SPDX-License-Identifier: Apache-2.0
#pragma once

// Operations: stored for clients that ask how a batch call went, and for repeated calls. Bounded by
// number, bytes and age (TaskLimits); the oldest are evicted first.
//
// Threading: one thread. Failure: ColdRead(), with the state unchanged.

#include <optional>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Nothing when it does not exist.
StatusOr<std::optional<Operation>> FindOperation(const MachineState& state,
                                                 const OperationName& name);
/// Stores a new operation with its end time and, where it has none, a generated id.
/// Requires: its name is free.
Operation StoreOperation(MachineState& state, Operation operation, Time now);

StatusOr<Operation> GetOperation(const MachineState& state, const OperationName& name);
StatusOr<Operation> RecordOperation(MachineState& state, const Operation& operation, Time now);

/// Erases expired operations, a bounded number in each call.
void ExpireOperations(MachineState& state, Time now);
/// When the next operation expires; InfiniteFuture: there is none.
[[nodiscard]] Time NextOperationExpiry(const MachineState& state);

}  // namespace sluice::core
