// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/commands/operation_commands.h"

#include <algorithm>
#include <limits>
#include <string>

#include "core/tasks/names/task_id.h"

namespace sluice::core {

namespace {

constexpr int kOperationsExpiredPerAdvance = 256;

/// An id in the form of a UUID. Ids are unique because the digits include a generated task id; its
/// keys are those of incarnations that no queue has.
std::string GeneratedOperationId(std::uint64_t number, std::uint64_t data_key) {
  const std::string digits =
      GeneratedTaskId(number, QueueIdKey(data_key, 0)) +
      GeneratedTaskId(number, QueueIdKey(data_key, std::numeric_limits<Incarnation>::max()));
  const std::string_view d = digits;
  return fmt::format("{}-{}-4{}-8{}-{}", d.substr(0, 8), d.substr(8, 4), d.substr(12, 3),
                     d.substr(15, 3), d.substr(18, 12));
}

void EraseOperation(MachineState& state, const OperationIndex::Key* indexed) {
  const OperationIndex::Key key = *indexed;  // the index is about to change
  state.ledger.EraseOperation(key.second);
  state.operations.Erase(key);
}

}  // namespace

StatusOr<std::optional<Operation>> FindOperation(const MachineState& state,
                                                 const OperationName& name) {
  if (!state.operations.Contains(name)) return std::optional<Operation>();
  Operation operation;
  const Lookup lookup = state.ledger.FindOperation(name, &operation);
  if (lookup == Lookup::kCold) return ColdRead();
  SLUICE_CHECK(lookup == Lookup::kFound, "the index has an operation that is not stored");
  return std::optional<Operation>(std::move(operation));
}

Operation StoreOperation(MachineState& state, Operation operation, Time now) {
  const TaskLimits& limits = state.limits;
  while (operation.operation_id.empty() || state.operations.Contains(operation.name())) {
    operation.operation_id =
        GeneratedOperationId(state.id_numbers.IdOf(state.next_sequence++), state.id_key);
  }
  operation.start_time = std::min(FloorToMicros(operation.start_time), now);
  operation.end_time = now;
  const std::uint64_t bytes = OperationIndex::BytesOf(operation);
  const OperationIndex::Pool& pool = state.operations.PoolOf(operation.name());
  while (!pool.by_end.empty() && (pool.by_end.size() >= limits.operations_max ||
                                  pool.bytes + bytes > limits.operation_bytes_max)) {
    EraseOperation(state, &*pool.by_end.begin());
  }
  state.ledger.PutOperation(operation);
  state.operations.Insert(operation);
  return operation;
}

StatusOr<Operation> GetOperation(const MachineState& state, const OperationName& name) {
  SLUICE_ASSIGN_OR_RETURN(std::optional<Operation> found, FindOperation(state, name));
  if (found) return *std::move(found);
  return NotFound("operation {} does not exist; the last {} are kept, for {}", name.ToString(),
                  state.limits.operations_max, absl::FormatDuration(kOperationTtl));
}

StatusOr<Operation> RecordOperation(MachineState& state, const Operation& operation, Time now) {
  SLUICE_ASSIGN_OR_RETURN(std::optional<Operation> earlier, FindOperation(state, operation.name()));
  return earlier ? *std::move(earlier) : StoreOperation(state, operation, now);
}

Time NextOperationExpiry(const MachineState& state) {
  const OperationIndex::Key* oldest = state.operations.Oldest();
  return oldest != nullptr ? oldest->first + kOperationTtl : absl::InfiniteFuture();
}

void ExpireOperations(MachineState& state, Time now) {
  for (int n = 0; n < kOperationsExpiredPerAdvance && NextOperationExpiry(state) <= now; ++n)
    EraseOperation(state, state.operations.Oldest());
}

}  // namespace sluice::core
