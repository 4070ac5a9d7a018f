// SPDX-License-Identifier: Apache-2.0
#pragma once

// The actions of a simulated process. They wait while it is frozen, and are discarded when it ends.

#include <cstdint>
#include <utility>
#include <vector>

#include "sim/event_loop.h"

namespace sluice::sim {

class Process {
 public:
  explicit Process(EventLoop& loop) : loop_(loop) {}

  template <typename Action>
  void At(Time when, Action action) {
    loop_.At(when, [this, life = life_, action = std::move(action)]() mutable {
      if (life == life_) Run(std::move(action));
    });
  }
  /// At once, unless the process is frozen.
  template <typename Action>
  void Run(Action action) {
    if (!is_frozen_) return action();
    held_.emplace_back(std::move(action));
  }

  void Freeze(Duration span) {
    is_frozen_ = true;
    loop_.At(loop_.now() + span, [this, life = life_] {
      if (life != life_) return;
      is_frozen_ = false;
      for (const EventLoop::Action& action : std::exchange(held_, {})) {
        if (life == life_) action();
      }
    });
  }

  /// Later actions belong to the next process on this machine.
  void End() {
    ++life_;
    is_frozen_ = false;
    held_.clear();
  }

 private:
  EventLoop& loop_;
  std::uint64_t life_ = 0;
  bool is_frozen_ = false;
  std::vector<EventLoop::Action> held_;
};

}  // namespace sluice::sim
