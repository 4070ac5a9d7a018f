// SPDX-License-Identifier: Apache-2.0
// The part of LeaseTable that keeps the order of a key while its first message is retried.
#include <algorithm>
#include <utility>
#include <vector>

#include "lease_table.h"

namespace sluice::gcp {

std::vector<Lease*> LeaseTable::HeldAfter(const Lease& lease) {
  std::vector<Lease*> later;
  if (lease.key.empty()) return later;
  leases_.ForEach([&](Lease* each) {
    if (each->id > lease.id && each->progress.state == State::kHeld && each->key == lease.key) {
      later.push_back(each);
    }
  });
  std::ranges::sort(later, {}, &Lease::id);
  return later;
}

void LeaseTable::SuspendKey(Id id, LaterMessages later) {
  Lease* const lease = FindHeld(id);
  if (lease == nullptr || lease->key.empty()) return;
  const auto [key, is_new] = suspended_.try_emplace(lease->key, SuspendedKey{.later = later});
  if (!is_new) {
    // A later message of the same batch was settled first. This one may be redelivered while the
    // key is still suspended, and must then be returned again.
    key->second.later = LaterMessages::kReturned;
    return;
  }
  lease->progress.is_suspending = true;
  for (Lease* const each : HeldAfter(*lease)) {
    if (lease->progress.is_expired && !each->progress.is_expired) key->second.has_newer = true;
    PutBehind(each, &key->second);
  }
}

void LeaseTable::PutBehind(Lease* lease, SuspendedKey* key) {
  SetAside(lease, State::kBehind);
  key->behind.push_back(lease->id);
}

std::vector<Lease*> LeaseTable::ResumeKey(const Lease& first) {
  const auto key = suspended_.extract(first.key);
  std::vector<Lease*> behind;
  for (const Id id : key.mapped().behind) behind.push_back(leases_.Find(id));
  return behind;
}

void LeaseTable::ReleaseKeys() {
  for (const Id id : std::exchange(to_release_, {})) {
    Lease* const first = leases_.Find(id);
    if (first == nullptr || first->progress.state != State::kReleasing) continue;
    // The nack of an expired lease withdraws nothing.
    const bool are_returned =
        first->progress.is_expired || suspended_.at(first->key).later == LaterMessages::kReturned;
    QueueReturn(first);
    ++releasing_;
    for (Lease* const each : ResumeKey(*first)) are_returned ? QueueReturn(each) : Remove(each);
  }
}

}  // namespace sluice::gcp
