// SPDX-License-Identifier: Apache-2.0
#include "net/timer_heap.h"

namespace sluice::net {

void TimerHeap::Set(Timer* timer, env::MonotonicTime when) {
  Clear(timer);
  timer->when_ = when;
  heap_.push_back(timer);
  timer->index_ = heap_.size() - 1;
  SiftUp(timer->index_);
}

void TimerHeap::Clear(Timer* timer) {
  if (!timer->IsSet()) return;
  const std::size_t index = timer->index_;
  timer->index_ = Timer::kNotInHeap;
  Timer* const last = heap_.back();
  heap_.pop_back();
  if (last == timer) return;
  Put(last, index);
  SiftUp(index);
  SiftDown(last->index_);
}

env::MonotonicTime TimerHeap::next() const {
  return heap_.empty() ? env::MonotonicTime::max() : heap_.front()->when_;
}

void TimerHeap::RunDue(env::MonotonicTime now) {
  while (!heap_.empty() && heap_.front()->when_ <= now) {
    Timer* const timer = heap_.front();
    Clear(timer);
    timer->OnTimer();
  }
}

void TimerHeap::Put(Timer* timer, std::size_t index) {
  heap_[index] = timer;
  timer->index_ = index;
}

void TimerHeap::SiftUp(std::size_t index) {
  Timer* const timer = heap_[index];
  while (index > 0) {
    const std::size_t parent = (index - 1) / 2;
    if (heap_[parent]->when_ <= timer->when_) break;
    Put(heap_[parent], index);
    index = parent;
  }
  Put(timer, index);
}

void TimerHeap::SiftDown(std::size_t index) {
  Timer* const timer = heap_[index];
  while (true) {
    std::size_t child = 2 * index + 1;
    if (child >= heap_.size()) break;
    if (child + 1 < heap_.size() && heap_[child + 1]->when_ < heap_[child]->when_) ++child;
    if (timer->when_ <= heap_[child]->when_) break;
    Put(heap_[child], index);
    index = child;
  }
  Put(timer, index);
}

}  // namespace sluice::net
