// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/operation_index.h"

#include <cstddef>

#include "base/ordered_batch.h"
#include "sluice/status.h"

namespace sluice::core {
namespace {

std::size_t PoolNumber(const OperationName& name) {
  return IsOrderedBatch(name.operation_id) ? 1 : 0;
}

}  // namespace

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
  Pool& pool = pools_[PoolNumber(operation.name())];
  pool.by_end.emplace(operation.end_time, operation.name());
  pool.bytes += bytes;
}

void OperationIndex::Erase(const Key& key) {
  const auto size = sizes_.find(key.second);
  SLUICE_CHECK(size != sizes_.end(), "the index does not have this operation");
  Pool& pool = pools_[PoolNumber(key.second)];
  pool.bytes -= size->second;
  sizes_.erase(size);
  pool.by_end.erase(key);
}

const OperationIndex::Pool& OperationIndex::PoolOf(const OperationName& name) const {
  return pools_[PoolNumber(name)];
}

const OperationIndex::Key* OperationIndex::Oldest() const {
  const Key* oldest = nullptr;
  for (const Pool& pool : pools_) {
    if (pool.by_end.empty()) continue;
    if (oldest == nullptr || *pool.by_end.begin() < *oldest) oldest = &*pool.by_end.begin();
  }
  return oldest;
}

}  // namespace sluice::core
