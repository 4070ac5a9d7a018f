// SPDX-License-Identifier: Apache-2.0
#pragma once

// Injects faults into API calls, so that users can test their applications. A rule makes selected
// calls fail, delays them, or drops their response, either before the call has any effect or after
// it is durable. Rules with a probability are reproducible: which calls they hit depends only on
// the seed, the rule's id and the number of calls that matched before.
//
// Matching rules are evaluated in the order in which they were added. Their delays add up, and the
// first rule that fails or drops the call ends the evaluation. A rule with `after_commit` acts once
// the call is durable, so it applies only to successful calls.
//
// Threading: any thread may call the methods. Delayed calls continue on a timer thread.
// Ownership: the injector owns the rules and the delayed calls until `Stop`. The clock must outlive
// the injector.
// Failure: at most kCallsHeldMax calls can be delayed, or kept open without a response, at a time.
// Beyond that, a call that should be delayed fails with RESOURCE_EXHAUSTED, and a call that should
// be dropped is cancelled at once.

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
  /// `clock` decides when rules with a time limit end. `methods` lists the method names that a rule
  /// may use besides "*". If the list is empty, any name is accepted.
  FaultInjector(const env::Clock* clock, std::uint64_t seed, std::vector<std::string> methods = {});
  FaultInjector(const FaultInjector&) = delete;
  FaultInjector& operator=(const FaultInjector&) = delete;
  ~FaultInjector() override { Stop(); }

  void Before(const front::CallInfo& call, Continue proceed) override;
  void After(const front::CallInfo& call, const Status& result, Continue finish) override;

  /// Adds a rule, and returns it with its new id.
  /// Errors: INVALID_ARGUMENT for an unknown method; RESOURCE_EXHAUSTED if there are already
  /// kFaultRulesMax rules.
  StatusOr<FaultRule> Add(FaultRule rule);
  /// Returns the rules in the order in which they were added, including rules that have ended.
  [[nodiscard]] std::vector<FaultRule> List() const;
  /// Errors: NOT_FOUND.
  Status Remove(std::uint64_t id);
  /// Returns the number of removed rules.
  std::size_t RemoveAll();

  /// Returns the injector to its initial state, without rules. Delayed calls fail with UNAVAILABLE,
  /// and calls whose response is being dropped are cancelled.
  void Reset();

  /// Removes all rules, so that later calls pass unaffected. Delayed calls continue at once, and
  /// calls whose response is being dropped are cancelled.
  void Stop();

  [[nodiscard]] std::size_t held_count() const;

 private:
  struct ActiveRule {
    FaultRule rule;
    std::uint64_t draws = 0;  // The number of calls that have matched the rule.
  };
  /// The calls that were delayed since the last reset.
  struct HeldCalls {
    std::atomic<bool> is_reset = false;
    env::ThreadPool timer{
        env::ThreadPool::Options{.name = "timer", .leftovers = env::ThreadPool::Leftovers::kRun}};
  };
  /// What the matching rules do to one call.
  struct Verdict {
    Duration delay = absl::ZeroDuration();
    Duration hold = absl::ZeroDuration();  // How long a dropped call stays open.
    Status status;  // The status with which the call continues after waiting.
    std::shared_ptr<HeldCalls> held;
  };

  void Handle(FaultRule::When when, const front::CallInfo& call, Continue proceed);
  Verdict Decide(FaultRule::When when, const front::CallInfo& call);
  bool IsHit(ActiveRule* active) const;
  [[nodiscard]] std::shared_ptr<HeldCalls> Held() const;

  const env::Clock& clock_;
  const std::uint64_t seed_;
  const std::vector<std::string> methods_;
  /// Lets calls skip the mutex while there are no rules.
  std::atomic<bool> has_rules_ = false;
  mutable env::Mutex mutex_;
  std::vector<ActiveRule> rules_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t next_id_ ABSL_GUARDED_BY(mutex_) = 1;
  std::shared_ptr<HeldCalls> held_ ABSL_GUARDED_BY(mutex_) = std::make_shared<HeldCalls>();
};

}  // namespace sluice::admin
