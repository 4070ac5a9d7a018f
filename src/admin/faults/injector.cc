// SPDX-License-Identifier: Apache-2.0
#include "admin/faults/injector.h"

#include <algorithm>

#include "base/nearest.h"
#include "base/split_mix.h"
#include "base/value_text.h"
#include "sluice/env/clock.h"

namespace sluice::admin {

FaultInjector::FaultInjector(const env::Clock* clock, std::uint64_t seed,
                             std::vector<std::string> methods)
    : clock_(*clock), seed_(seed), methods_(std::move(methods)) {}

void FaultInjector::Before(const front::CallInfo& call, Continue proceed) {
  Handle(FaultRule::When::kBeforeCommit, call, std::move(proceed));
}

void FaultInjector::After(const front::CallInfo& call, const Status& result, Continue finish) {
  if (!result.ok()) {
    finish(Status());
    return;
  }
  Handle(FaultRule::When::kAfterCommit, call, std::move(finish));
}

void FaultInjector::Handle(FaultRule::When when, const front::CallInfo& call, Continue proceed) {
  if (!has_rules_.load(std::memory_order_acquire)) {
    proceed(Status());
    return;
  }
  Verdict verdict = Decide(when, call);
  Duration wait = verdict.delay + verdict.hold;
  if (wait > absl::ZeroDuration() && verdict.held->timer.queued() >= kCallsHeldMax) {
    wait = absl::ZeroDuration();
    if (verdict.status.ok()) {
      verdict.status =
          ResourceExhausted("fault injection is already delaying {} calls", kCallsHeldMax);
    }
  }
  if (wait == absl::ZeroDuration()) {
    proceed(std::move(verdict.status));
    return;
  }
  HeldCalls* const held = verdict.held.get();  // outlives the jobs of its timer
  held->timer.PostAfter(
      wait, [held, proceed = std::move(proceed), status = std::move(verdict.status)]() mutable {
        if (status.ok() && held->is_reset) status = Unavailable("the server was reset");
        proceed(std::move(status));
      });
}

FaultInjector::Verdict FaultInjector::Decide(FaultRule::When when, const front::CallInfo& call) {
  Verdict verdict;
  const Time now = clock_.Now();
  const env::MutexLock lock(mutex_);
  verdict.held = held_;
  for (ActiveRule& active : rules_) {
    FaultRule& rule = active.rule;
    if (rule.when != when || (rule.method != "*" && rule.method != call.method->name)) continue;
    if (!rule.AppliesTo(call.resource) || rule.has_ended(now) || !IsHit(&active)) continue;
    ++rule.hits;
    if (rule.lasts.has_value() && !rule.ends_at.has_value()) rule.ends_at = now + *rule.lasts;
    switch (rule.action) {
      case FaultRule::Action::kDelay:
        verdict.delay += rule.duration;
        break;
      case FaultRule::Action::kFail:
        verdict.status = Status(rule.code, rule.message);
        return verdict;
      case FaultRule::Action::kDropReply:
        verdict.hold = rule.duration;
        verdict.status = front::DropCall();
        return verdict;
    }
  }
  return verdict;
}

bool FaultInjector::IsHit(ActiveRule* active) const {
  const std::uint64_t number =
      SplitMix(SplitMix(seed_ ^ SplitMix(active->rule.id)) + active->draws++);
  return ToUnitInterval(number) < active->rule.probability;
}

StatusOr<FaultRule> FaultInjector::Add(FaultRule rule) {
  const bool is_known = rule.method == "*" || methods_.empty() ||
                        std::find(methods_.begin(), methods_.end(), rule.method) != methods_.end();
  if (!is_known) {
    const std::string_view nearest = Nearest(rule.method, {methods_.begin(), methods_.end()});
    return InvalidArgument("method: \"{}\" is not a method of this server{}", rule.method,
                           nearest.empty() ? "" : fmt::format("; did you mean {}?", nearest));
  }
  const env::MutexLock lock(mutex_);
  if (rules_.size() >= kFaultRulesMax) {
    return ResourceExhausted("there are {} fault rules, the maximum; delete some", kFaultRulesMax);
  }
  rule.id = next_id_++;
  rule.hits = 0;
  rules_.push_back({rule});
  has_rules_.store(true, std::memory_order_release);
  return rule;
}

std::vector<FaultRule> FaultInjector::List() const {
  const env::MutexLock lock(mutex_);
  std::vector<FaultRule> rules;
  rules.reserve(rules_.size());
  for (const ActiveRule& active : rules_) rules.push_back(active.rule);
  return rules;
}

Status FaultInjector::Remove(std::uint64_t id) {
  const env::MutexLock lock(mutex_);
  const auto found = std::find_if(rules_.begin(), rules_.end(),
                                  [&](const ActiveRule& active) { return active.rule.id == id; });
  if (found == rules_.end()) return NotFound("fault rule {} does not exist", id);
  rules_.erase(found);
  has_rules_.store(!rules_.empty(), std::memory_order_release);
  return {};
}

std::size_t FaultInjector::RemoveAll() {
  const env::MutexLock lock(mutex_);
  const std::size_t count = rules_.size();
  rules_.clear();
  has_rules_.store(false, std::memory_order_release);
  return count;
}

void FaultInjector::Reset() {
  env::MutexLock lock(mutex_);
  rules_.clear();
  has_rules_.store(false, std::memory_order_release);
  next_id_ = 1;  // which calls a probability hits depends on the id
  const std::shared_ptr<HeldCalls> held = std::exchange(held_, std::make_shared<HeldCalls>());
  lock.Unlock();
  held->is_reset = true;
  held->timer.Stop();
}

void FaultInjector::Stop() {
  RemoveAll();
  Held()->timer.Stop();
}

std::size_t FaultInjector::held_count() const { return Held()->timer.queued(); }

std::shared_ptr<FaultInjector::HeldCalls> FaultInjector::Held() const {
  const env::MutexLock lock(mutex_);
  return held_;
}

}  // namespace sluice::admin
