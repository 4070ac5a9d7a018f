// SPDX-License-Identifier: Apache-2.0
#include "candidates.h"

#include <algorithm>
#include <utility>

#include "env/sleep.h"
#include "sluice/workqueue/key.h"

namespace sluice::workqueue {
namespace {

// The probes of ten minutes.
constexpr std::size_t kSparesMax = 100;

}  // namespace

Candidates::Candidates(std::size_t capacity, RunningLimits limits,
                       const Shortlist::TenantOf& tenant_of, const OutageGate* gate)
    : limits_(limits),
      gate_(*gate),
      shortlist_(capacity, tenant_of),
      probes_(capacity, tenant_of),
      spares_(kSparesMax, tenant_of) {}

bool Candidates::IsRunning(const std::string& name) const {
  return own_.contains(name) || others_.contains(name);
}

bool Candidates::IsFull() const {
  return (limits_.total != 0 && own_.size() + others_.size() >= limits_.total) ||
         (limits_.owner != 0 && own_.size() + others_of_owner_ >= limits_.owner) ||
         (limits_.batch != 0 && begun_ >= limits_.batch);
}

void Candidates::Offer(Object queued, Time now) {
  const env::MutexLock lock(mutex_);
  Add(std::move(queued), now);
}

void Candidates::OfferAll(std::vector<Object> queued, Time now) {
  const env::MutexLock lock(mutex_);
  for (Object& each : queued) Add(std::move(each), now);
}

void Candidates::Add(Object queued, Time now) {
  if (IsRunning(queued.name)) {
    Remove(queued.name);
    if (twins_.size() < shortlist_.capacity()) twins_[queued.name] = std::move(queued);
    return;
  }
  Place(std::move(queued), now);
  CountChange();
}

void Candidates::Place(Object queued, Time now) {
  if (!is_paused_) return shortlist_.Offer(std::move(queued), now);
  Remove(queued.name);
  switch (gate_.Classify(queued)) {
    case OutageGate::Admission::kUntried:
      if (spare_names_.contains(queued.name)) return spares_.Offer(std::move(queued), now);
      return shortlist_.Offer(std::move(queued), now);
    case OutageGate::Admission::kProbe:
      return probes_.Offer(std::move(queued), now);
    case OutageGate::Admission::kReserved:
      return probes_.CountDropped();  // the sweep offers it again
  }
}

void Candidates::Remove(const std::string& name) {
  shortlist_.Remove(name);
  probes_.Remove(name);
  spares_.Remove(name);
}

void Candidates::WatchPause(Time now) {
  const bool was_paused = std::exchange(is_paused_, gate_.IsPaused());
  if (!was_paused || is_paused_) return;
  probes_.MoveTo(shortlist_, now);
  spares_.MoveTo(shortlist_, now);
  spare_names_.clear();
  ++changes_;
  changed_.NotifyAll();
}

std::optional<Object> Candidates::TakeInPause(Time now, std::size_t skipped) {
  std::optional<Object> best;
  while ((best = shortlist_.Take(live_, now, skipped))) {
    // The shortlist may still have retries from before the pause.
    if (gate_.Classify(*best) == OutageGate::Admission::kUntried) {
      if (!std::exchange(may_save_spare_, false)) break;
      spare_names_.insert(best->name);
    }
    Place(*std::move(best), now);
  }
  const bool is_untried = best.has_value();
  if (!best) best = spares_.Take(live_, now, skipped);
  if (!best) best = probes_.Take(live_, now, skipped);
  if (!best) return std::nullopt;
  const Duration wait =
      gate_.Admit(is_untried ? OutageGate::Admission::kUntried : OutageGate::Admission::kProbe);
  if (wait == absl::ZeroDuration()) {
    may_save_spare_ = gate_.needs_untried_probes() && spare_names_.size() < kSparesMax;
    return best;
  }
  admit_at_ = now + wait;
  Place(*std::move(best), now);
  return std::nullopt;
}

std::optional<Object> Candidates::Take(Time now, double random) {
  const env::MutexLock lock(mutex_);
  WatchPause(now);
  admit_at_.reset();
  if (IsFull()) return std::nullopt;
  const auto skipped =
      static_cast<std::size_t>(others_.empty() ? 0 : random * static_cast<double>(kWindow));
  std::optional<Object> best =
      is_paused_ ? TakeInPause(now, skipped) : shortlist_.Take(live_, now, skipped);
  if ((best || is_paused_) && HasFewKeys()) low_.NotifyOne();
  if (!best) return std::nullopt;
  ++begun_;
  own_.insert(best->name);
  ++live_[shortlist_.TenantOfName(best->name)];
  return best;
}

void Candidates::End(const std::string& queued_name, Time now) {
  const env::MutexLock lock(mutex_);
  Forget(queued_name, now);
}

void Candidates::Return(const std::string& queued_name, Time now) {
  const env::MutexLock lock(mutex_);
  if (begun_ > 0) --begun_;
  Forget(queued_name, now);
}

void Candidates::Forget(const std::string& queued_name, Time now) {
  own_.erase(queued_name);
  ended_.insert(queued_name);
  const auto live = live_.find(shortlist_.TenantOfName(queued_name));
  if (live != live_.end() && --live->second == 0) live_.erase(live);
  ReturnTwin(queued_name, now);
  if (HasLimits()) CountChange();
}

void Candidates::ReturnTwin(const std::string& name, Time now) {
  const auto twin = twins_.find(name);
  if (twin == twins_.end()) return;
  Place(std::move(twin->second), now);
  twins_.erase(twin);
  CountChange();
}

void Candidates::BeginListing() {
  const env::MutexLock lock(mutex_);
  ended_.clear();
}

void Candidates::EndListing(const std::vector<RunningKey>& running, Time now) {
  const env::MutexLock lock(mutex_);
  others_.clear();
  others_of_owner_ = 0;
  begun_ = 0;
  for (const RunningKey& each : running) {
    std::string name = ObjectName(KeyState::kQueued, each.key);
    if (own_.contains(name) || ended_.contains(name)) continue;
    Remove(name);
    if (each.is_same_owner) ++others_of_owner_;
    others_.insert(std::move(name));
  }
  live_.clear();
  for (const auto* names : {&own_, &others_}) {
    for (const std::string& name : *names) ++live_[shortlist_.TenantOfName(name)];
  }
  std::vector<std::string> ended;
  for (const auto& [name, twin] : twins_) {
    if (!IsRunning(name)) ended.push_back(name);
  }
  for (const std::string& name : ended) ReturnTwin(name, now);
  if (HasLimits()) {  // others may have made room
    ++changes_;
    changed_.NotifyAll();
  }
}

void Candidates::CountChange() {
  ++changes_;
  changed_.NotifyOne();
}

std::uint64_t Candidates::changes() const {
  const env::MutexLock lock(mutex_);
  return changes_;
}

void Candidates::WaitForKey(std::uint64_t seen, const std::stop_token& stop, Duration wait) {
  env::WaitOrStop(mutex_, changed_, stop, wait,
                  [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return changes_ != seen; });
}

bool Candidates::WaitUntilLow(const std::stop_token& stop, Duration wait) {
  return env::WaitOrStop(mutex_, low_, stop, wait,
                         [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return HasFewKeys(); });
}

bool Candidates::IsLow() const {
  const env::MutexLock lock(mutex_);
  return HasFewKeys();
}

bool Candidates::HasReadyKeys() const {
  const env::MutexLock lock(mutex_);
  return shortlist_.size() > 0;
}

Time Candidates::TakeDropped() {
  const env::MutexLock lock(mutex_);
  return shortlist_.TakeDropped();
}

std::optional<Time> Candidates::next_time() const {
  const env::MutexLock lock(mutex_);
  return admit_at_ ? admit_at_ : shortlist_.next_time();
}

std::vector<std::string> Candidates::BestNames(std::size_t count) const {
  const env::MutexLock lock(mutex_);
  return shortlist_.BestNames(count);
}

}  // namespace sluice::workqueue
