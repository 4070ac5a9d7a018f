// SPDX-License-Identifier: Apache-2.0
#include "shards/ownership.h"

#include "shards/resource_name.h"

namespace sluice::shards {

StatePtr Ownership::state() const {
  const env::MutexLock lock(mutex_);
  return state_;
}

void Ownership::Set(StatePtr state) {
  const env::MutexLock lock(mutex_);
  state_ = std::move(state);
  releasing_.reset();
}

Status Ownership::BeginCreation(const std::string& resource) {
  if (ResourceIn(resource).empty()) {
    return Internal("{} cannot be placed on a shard, because its kind is unknown", resource);
  }
  const env::MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckServed(*state_, resource));
  if (releasing_ && releasing_->HomeOf(resource).name != state_->shard) {
    return Unavailable("{} is moving to shard {}", resource, releasing_->HomeOf(resource).name);
  }
  creating_.insert(resource);
  return {};
}

void Ownership::EndCreation(const std::string& resource) {
  const env::MutexLock lock(mutex_);
  creating_.erase(creating_.find(resource));
}

std::vector<std::string> Ownership::BeginRelease(const ShardList& next) {
  const env::MutexLock lock(mutex_);
  releasing_ = next;
  return {creating_.begin(), creating_.end()};
}

Status CheckServed(const ShardState& state, std::string_view resource) {
  if (state.Serves(resource)) return {};
  const std::string& home = state.list.HomeOf(resource).name;
  if (home == state.shard) {
    return Unavailable(
        "shard {} serves {} once all shards have confirmed version {} of the shard list; `sluice "
        "shards` shows which have not",
        home, resource, state.list.version);
  }
  return Unavailable(
      "the call reached shard {}, but version {} of its shard list gives {} to shard {}; load the "
      "same list on all nodes",
      state.shard, state.list.version, resource, home);
}

}  // namespace sluice::shards
