// SPDX-License-Identifier: Apache-2.0
#pragma once

// The machine of one consumer process: it runs the process's events, and may be suspended, cut off
// from the network, or dead.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "sim/consumer/world.h"
#include "sluice/consumer/timers.h"
#include "sluice/env/random.h"

namespace sluice::sim::consumers {

class ClientHost final : public consumer::Timers, public env::Random {
 public:
  ClientHost(World* world, int id) : world_(*world), id_(id) {}

  [[nodiscard]] World& world() const { return world_; }
  [[nodiscard]] int id() const { return id_; }

  /// Runs the action in the process. Threads wake up in any order.
  void Run(Time when, Action action) {
    const Time start = std::max(when, world_.now()) + world_.random.UpTo(kWakeUpMax);
    world_.At(start, [this, action = std::move(action)]() mutable {
      if (world_.now() < suspended_until_) return Run(suspended_until_, std::move(action));
      action();
    });
  }

  void Suspend(Duration span) {
    suspended_until_ = std::max(suspended_until_, world_.now() + span);
  }
  void CutOff(Duration span) { offline_until_ = std::max(offline_until_, world_.now() + span); }
  /// A dead process keeps running until its objects can be destroyed, but nobody sees what it does.
  void Kill() { offline_until_ = absl::InfiniteFuture(); }
  [[nodiscard]] bool is_online() const { return world_.now() >= offline_until_; }
  [[nodiscard]] bool is_dead() const { return offline_until_ == absl::InfiniteFuture(); }

  [[nodiscard]] env::MonotonicTime Now() const override { return world_.Monotonic(); }
  void At(env::MonotonicTime when, Action function) override {
    Run(World::TimeOf(when), std::move(function));
  }
  [[nodiscard]] std::uint64_t Bits() override { return world_.random.Bits(); }

 private:
  static constexpr Duration kWakeUpMax = absl::Microseconds(100);

  World& world_;
  const int id_;
  Time suspended_until_ = absl::InfinitePast();
  Time offline_until_ = absl::InfinitePast();
};

}  // namespace sluice::sim::consumers
