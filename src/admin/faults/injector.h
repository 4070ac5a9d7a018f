// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fault injection, for tests of applications: makes selected calls fail, delays them, or drops
// their response, either before the call has any effect or after it is durable. Which calls a
// probability hits depends only on the seed, the rule's id and the number of calls that matched
// before.
//
// Matching rules are evaluated in the order in which they were added: delays add up, and the first
// rule that fails or drops the call ends the evaluation. Rules for after_commit apply to successful
// calls only.
//
// Threading: any thread. Delayed calls continue on a timer thread.
// Ownership: owns the rules and the delayed calls until `Stop`. The clock outlives it.
// Failure: at kCallsHeldMax, a call to be delayed fails with RESOURCE_EXHAUSTED, and a call to be
// dropped is cancelled at once.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/faults/rule.h"
#include "env/thread_pool.h"
#include "front/call_gate.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::env {
class Clock;
}

namespace sluice::admin {

inline constexpr std::size_t kFaultRulesMax = 100;
inline constexpr std::size_t kCallsHeldMax = 10'000;

class FaultInjector final : public front::CallGate {
 public:
  /// `clock` is for rules that end after some time. `methods`: the names that rules may have
  /// besides "*"; empty: any.
  FaultInjector(const env::Clock* clock, std::uint64_t seed, std::vector<std::string> methods = {});
  FaultInjector(const FaultInjector&) = delete;
  FaultInjector& operator=(const FaultInjector&) = delete;
  ~FaultInjector() override { Stop(); }

  void Before(const front::CallInfo& call, Continue proceed) override;
  void After(const front::CallInfo& call, const Status& result, Continue finish) override;

  /// Returns the rule with its id. Errors: INVALID_ARGUMENT for an unknown
  /// method; RESOURCE_EXHAUSTED at kFaultRulesMax.
  StatusOr<FaultRule> Add(FaultRule rule);
  /// In the order in which they were added, including rules that have ended.
  [[nodiscard]] std::vector<FaultRule> List() const;
  /// Errors: NOT_FOUND.
  Status Remove(std::uint64_t id);
  /// Returns the number of removed rules.
  std::size_t RemoveAll();

  /// Starts again as a new injector. Delayed calls fail with UNAVAILABLE, and calls whose response
  /// is dropped are cancelled.
  void Reset();

  /// Ends all delays, cancels all calls whose response is dropped, and has no effect on later
  /// calls.
  void Stop();

  [[nodiscard]] std::size_t held_count() const;

 private:
  struct ActiveRule {
    FaultRule rule;
    std::uint64_t draws = 0;  // calls that matched
  };
  /// The calls that were delayed since the last reset.
  struct HeldCalls {
    std::atomic<bool> is_reset = false;
    env::ThreadPool timer{
        env::ThreadPool::Options{.name = "timer", .leftovers = env::ThreadPool::Leftovers::kRun}};
  };
  /// The fault for one call.
  struct Verdict {
    Duration delay = absl::ZeroDuration();
    Duration hold = absl::ZeroDuration();  // of a dropped call
    Status status;                         // with which it then continues
    std::shared_ptr<HeldCalls> held;
  };

  void Handle(FaultRule::When when, const front::CallInfo& call, Continue proceed);
  Verdict Decide(FaultRule::When when, const front::CallInfo& call);
  bool IsHit(ActiveRule* active) const;
  [[nodiscard]] std::shared_ptr<HeldCalls> Held() const;

  const env::Clock& clock_;
  const std::uint64_t seed_;
  const std::vector<std::string> methods_;
  std::atomic<bool> has_rules_ = false;  // avoids the lock while there are none
  mutable env::Mutex mutex_;
  std::vector<ActiveRule> rules_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t next_id_ ABSL_GUARDED_BY(mutex_) = 1;
  std::shared_ptr<HeldCalls> held_ ABSL_GUARDED_BY(mutex_) = std::make_shared<HeldCalls>();
};

}  // namespace sluice::admin
