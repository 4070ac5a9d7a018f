// SPDX-License-Identifier: Apache-2.0
#pragma once

// What all parts of one run share: its time, its random numbers, its scenario and its trace.

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "sim/consumer/scenario.h"
#include "sim/event_loop.h"
#include "sim/random.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/time.h"

namespace sluice::sim::consumers {

using Action = absl::AnyInvocable<void()>;

class World {
 public:
  World(std::uint64_t seed, Sabotage rule, bool is_verbose,
        const std::function<Scenario(Random&)>& make_scenario = MakeScenario)
      : random(seed), scenario(make_scenario(random)), sabotage(rule), is_verbose_(is_verbose) {}

  [[nodiscard]] Time now() const { return loop.now(); }
  [[nodiscard]] env::MonotonicTime Monotonic() const {
    return env::After(env::MonotonicTime(), now() - absl::UnixEpoch());
  }
  [[nodiscard]] static Time TimeOf(env::MonotonicTime when) {
    return absl::UnixEpoch() + absl::FromChrono(when.time_since_epoch());
  }
  void At(Time when, Action action) {
    loop.At(when, [shared = std::make_shared<Action>(std::move(action))] { (*shared)(); });
  }
  void RunFor(Duration span) {
    const Time end = now() + span;
    while (loop.RunOne(end)) {
    }
  }
  /// When something that is sent now arrives.
  [[nodiscard]] Time Arrival() { return now() + random.UpTo(scenario.latency_max); }

  template <typename... Arguments>
  void Trace(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    const std::string line =
        fmt::format("{:11.6f} {}", absl::ToDoubleSeconds(now() - kStart),
                    fmt::format(format, std::forward<Arguments>(arguments)...));
    for (const char c : line) trace_hash = (trace_hash ^ static_cast<unsigned char>(c)) * kFnvPrime;
    if (is_verbose_) fmt::print("{}\n", line);
  }

  static constexpr Time kStart = absl::FromUnixSeconds(1'800'000'000);
  EventLoop loop{kStart};
  Random random;
  const Scenario scenario;
  const Sabotage sabotage;
  std::uint64_t trace_hash = 0;

 private:
  static constexpr std::uint64_t kFnvPrime = 0x100000001b3;
  const bool is_verbose_;
};

}  // namespace sluice::sim::consumers
