// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stores and finds operations, which record the results of batch calls. They let a client ask how
// its call went, and let the server recognize a repeated call. TaskLimits bounds their number and
// total size, and the oldest are evicted first. They expire after kOperationTtl.
//
// Threading: one thread. Failure: a function that needs a record from disk returns ColdRead() and
// changes nothing.

#include <optional>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Returns the operation, or nothing if it does not exist.
StatusOr<std::optional<Operation>> FindOperation(const MachineState& state,
                                                 const OperationName& name);
/// Stores a new operation with `now` as its end time, and generates an id if it has none.
/// Requires: no stored operation has the same name.
Operation StoreOperation(MachineState& state, Operation operation, Time now);

StatusOr<Operation> GetOperation(const MachineState& state, const OperationName& name);
StatusOr<Operation> RecordOperation(MachineState& state, const Operation& operation, Time now);

/// Erases expired operations. One call erases only a bounded number of them.
void ExpireOperations(MachineState& state, Time now);
/// Returns when the next operation expires, or InfiniteFuture if there are no operations.
[[nodiscard]] Time NextOperationExpiry(const MachineState& state);

}  // namespace sluice::core
