// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/queue_scheduler.h"

#include <algorithm>

namespace sluice::core {

void QueueScheduler::SetTimer(Incarnation queue, SchedulerEntry* entry, Time at) {
  if (entry->timer == at) return;
  if (entry->timer != absl::InfiniteFuture()) timers_.erase({entry->timer, queue});
  entry->timer = at;
  if (at != absl::InfiniteFuture()) timers_.insert({at, queue});
}

std::optional<Incarnation> QueueScheduler::FirstDueTimer(Time now) const {
  if (timers_.empty() || timers_.begin()->first > now) return std::nullopt;
  return timers_.begin()->second;
}

Time QueueScheduler::next_timer() const {
  return timers_.empty() ? absl::InfiniteFuture() : timers_.begin()->first;
}

void QueueScheduler::AddReady(Incarnation queue, SchedulerEntry* entry) {
  if (entry->is_waiting) return;
  entry->is_waiting = true;
  ready_.push_back(queue);
}

Incarnation QueueScheduler::TakeReady() {
  const Incarnation queue = ready_.front();
  ready_.pop_front();
  return queue;
}

void QueueScheduler::AddBlocked(Incarnation queue, SchedulerEntry* entry) {
  entry->is_waiting = true;
  blocked_.push_back(queue);
}

void QueueScheduler::Remove(Incarnation queue, const SchedulerEntry& entry) {
  timers_.erase({entry.timer, queue});
  if (!entry.is_waiting) return;
  std::erase(ready_, queue);
  std::erase(blocked_, queue);
}

bool QueueScheduler::Matches(Incarnation queue, const SchedulerEntry& entry) const {
  const auto places = std::ranges::count(ready_, queue) + std::ranges::count(blocked_, queue);
  return places == (entry.is_waiting ? 1 : 0) &&
         timers_.contains({entry.timer, queue}) == (entry.timer != absl::InfiniteFuture());
}

}  // namespace sluice::core
