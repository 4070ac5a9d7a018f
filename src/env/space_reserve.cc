// SPDX-License-Identifier: Apache-2.0
#include "env/space_reserve.h"

#include <algorithm>
#include <utility>

namespace sluice::env {
namespace {

constexpr Duration kAllocationRetryInterval = absl::Milliseconds(250);
/// The reserve gives up at least one such part at a time, because even a small write may need
/// several blocks for the file system's own records.
constexpr std::uint64_t kReserveParts = 256;

}  // namespace

SpaceReserve& SpaceReserve::None() {
  static auto* const none = new SpaceReserve(0);
  return *none;
}

Status SpaceReserve::Spend(std::uint64_t bytes, Allocate allocate) {
  Status status = allocate();
  if (!absl::IsResourceExhausted(status)) return status;
  const MutexLock lock(size_mutex_);
  for (std::uint64_t left = bytes_; absl::IsResourceExhausted(status) && left > 0;) {
    left -= std::min(left, std::max(bytes, bytes_max_ / kReserveParts));
    Resize(left);
    status = allocate();
  }
  bytes_ = Resize(bytes_max_);
  return status;
}

void SpaceReserve::Refill() {
  const MutexLock lock(size_mutex_);
  bytes_ = Resize(bytes_max_);
}

Status SpaceReserve::Await(Allocate allocate) {
  Status status = allocate();
  if (!absl::IsResourceExhausted(status)) return status;
  const MutexLock lock(wait_mutex_);
  if (waits_++ == 0 && on_change_) on_change_(true);
  while (absl::IsResourceExhausted(status) &&
         !waits_ended_.WaitFor(
             wait_mutex_, kAllocationRetryInterval,
             [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(wait_mutex_) { return !on_change_; })) {
    const MutexUnlock unlock(wait_mutex_);
    status = allocate();
  }
  if (--waits_ == 0 && on_change_) on_change_(false);
  return status;
}

void SpaceReserve::AllowWaits(std::function<void(bool)> on_change) {
  const MutexLock lock(wait_mutex_);
  on_change_ = std::move(on_change);
}

void SpaceReserve::EndWaits() {
  const MutexLock lock(wait_mutex_);
  on_change_ = nullptr;
  waits_ended_.NotifyAll();
}

}  // namespace sluice::env
