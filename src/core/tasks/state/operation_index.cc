// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/operation_index.h"

#include "sluice/status.h"

namespace sluice::core {

std::uint64_t OperationIndex::BytesOf(const Operation& operation) {
  std::uint64_t bytes = sizeof(Operation) + operation.operation_id.size();
  for (const Operation::Created& task : operation.created) {
    bytes += sizeof(task) + task.task_id.size();
  }
  for (const Operation::Failure& failure : operation.failures) {
    bytes += sizeof(failure) + failure.message.size();
  }
  return bytes;
}

void OperationIndex::Insert(const Operation& operation) {
  const std::uint64_t bytes = BytesOf(operation);
  SLUICE_CHECK(sizes_.emplace(operation.name(), bytes).second, "the index has this operation");
  by_end_.emplace(operation.end_time, operation.name());
  bytes_ += bytes;
}

void OperationIndex::Erase(const Key& key) {
  const auto size = sizes_.find(key.second);
  SLUICE_CHECK(size != sizes_.end(), "the index does not have this operation");
  bytes_ -= size->second;
  sizes_.erase(size);
  by_end_.erase(key);
}

}  // namespace sluice::core
