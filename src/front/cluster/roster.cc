// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/roster.h"

#include <algorithm>

namespace sluice::front::cluster {

Standby::State Standby::StateAt(env::MonotonicTime now) const {
  if (now - reported_at > kAbsentAfter) return State::kAbsent;
  if (waits_for_space) return State::kDiskFull;
  return behind_records <= kCaughtUpRecordsMax ? State::kCaughtUp : State::kCatchingUp;
}

void Roster::Open(env::MonotonicTime now) {
  const env::MutexLock lock(mutex_);
  complete_at_ = now + kAbsentAfter;
}

void Roster::Note(const Standby& standby) {
  const env::MutexLock lock(mutex_);
  standbys_.insert_or_assign(standby.node.address, standby);
  if (standbys_.size() <= kStandbysMax) return;
  standbys_.erase(std::ranges::min_element(
      standbys_, {}, [](const auto& entry) { return entry.second.reported_at; }));
}

std::vector<Standby> Roster::List(env::MonotonicTime now) const {
  const env::MutexLock lock(mutex_);
  std::vector<Standby> list;
  for (const auto& [address, standby] : standbys_) {
    if (now - standby.reported_at <= kForgottenAfter) list.push_back(standby);
  }
  return list;
}

Status Roster::CheckSuccessor(std::string_view address, env::MonotonicTime now) const {
  for (const Standby& standby : List(now)) {
    const bool is_meant = address.empty() || standby.node.address == address;
    if (is_meant && standby.StateAt(now) == Standby::State::kCaughtUp) return {};
  }
  return FailedPrecondition("no standby{}{} has caught up; `sluice cluster` shows the nodes",
                            address.empty() ? "" : " at ", address);
}

std::optional<std::string> Roster::FindSuccessorWithRoom(env::MonotonicTime now) const {
  for (const Standby& standby : List(now)) {
    if (standby.has_room && standby.StateAt(now) == Standby::State::kCaughtUp)
      return standby.node.address;
  }
  return std::nullopt;
}

Status Roster::CheckFormat(std::uint32_t format, env::MonotonicTime now) const {
  for (const Standby& standby : List(now)) {
    const NodeInfo& node = standby.node;
    if (node.format_max >= format || standby.StateAt(now) == Standby::State::kAbsent) continue;
    return FailedPrecondition(
        "node {} (version {}) reads formats up to {}, not {}; upgrade it, raise its "
        "cluster.format, or stop it",
        node.address, node.version, node.format_max, format);
  }
  const env::MutexLock lock(mutex_);
  if (now < complete_at_) return Unavailable("the owner is new and may not know all nodes yet");
  return {};
}

}  // namespace sluice::front::cluster
