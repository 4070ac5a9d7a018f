// SPDX-License-Identifier: Apache-2.0
// The part of LeaseTable that notices expired leases. An extension is counted from the moment at
// which it was sent, so an extended lease never ends later here than at the service.
#include <algorithm>
#include <vector>

#include "lease_table.h"

namespace sluice::gcp {

bool LeaseTable::Holds(Id id, When now) {
  FindExpired(now);
  const Lease* const lease = FindHeld(id);
  return lease != nullptr && !lease->progress.is_expired;
}

bool LeaseTable::IsUnconfirmed(Id id) {
  const Lease* const lease = FindHeld(id);
  return lease != nullptr && !lease->progress.is_expired &&
         lease->progress.confirm_at != When::max();
}

void LeaseTable::FindExpired(When now) {
  if (now < expire_at_) return;
  expire_at_ = When::max();
  std::vector<Lease*> expired;
  leases_.ForEach([&](Lease* lease) {
    const Lease::Progress& progress = lease->progress;
    const bool is_watched =
        progress.state == State::kHeld || progress.state == State::kAcknowledged;
    if (!is_watched || progress.is_expired) return;
    if (progress.ends_at <= now) {
      expired.push_back(lease);
    } else {
      expire_at_ = std::min(expire_at_, progress.ends_at);
    }
  });
  std::ranges::sort(expired, {}, &Lease::id);  // so that each key is searched once
  for (Lease* const lease : expired) MarkExpired(lease);
}

void LeaseTable::MarkExpired(Lease* lease) {
  if (std::exchange(lease->progress.is_expired, true)) return;
  has_expiry_ = true;
  if (!properties_.is_ordered) return;
  for (Lease* const later : HeldAfter(*lease)) later->progress.is_expired = true;
}

bool LeaseTable::ForgetExpired(Lease* lease) {
  const std::vector<Lease*> later =
      properties_.is_ordered ? HeldAfter(*lease) : std::vector<Lease*>();
  // One that has not expired may be a withdrawn successor of the message, or a redelivered
  // predecessor. Only returning them all restores the order.
  bool are_all_expired = true;
  for (Lease* const each : later) are_all_expired &= std::exchange(each->progress.is_expired, true);
  lease->progress.is_expired = true;
  has_expiry_ = true;
  if (!are_all_expired) return false;
  for (Lease* const each : later) Remove(each);
  Remove(lease);
  return true;
}

}  // namespace sluice::gcp
