// SPDX-License-Identifier: Apache-2.0
// The runner's calls of the handler: which messages get a worker, and how a call ends.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "runner.h"

namespace sluice::consumer {

// --- Workers ---

// The batches of an ordered subscription are handled one at a time.
std::size_t Runner::workers() const {
  return order_ != KeyOrder::kNone && settings_.batch > 0 ? 1 : settings_.workers;
}

std::size_t Runner::ReadyCalls() const {
  if (receiver_ == nullptr) return 0;
  if (is_paused_) {
    const bool has_work = waiting_.ready() > 0 || !parked_.empty();
    return has_work && Now() >= admit_at_ ? 1 : 0;
  }
  if (settings_.batch == 0) return waiting_.ready() + parked_.kept_count();
  if (parked_.kept_count() > 0) {  // they have waited long enough for a full batch
    return (waiting_.size() + parked_.kept_count()) / settings_.batch + 1;
  }
  const bool is_due = drain_until_ || (batch_due_ && Now() >= *batch_due_);
  const bool has_rest = waiting_.size() % settings_.batch > 0;
  return waiting_.size() / settings_.batch + (is_due && has_rest ? 1 : 0);
}

void Runner::StartLoops() {
  const std::size_t ready = ReadyCalls();
  while (starting_loops_ < ready && jobs_.size() + starting_loops_ < workers()) {
    ++starting_loops_;
    context_.pool->Post([this] { Loop(); });
  }
}

void Runner::StartBatchTimer() {
  if (settings_.batch == 0 || batch_due_ || waiting_.size() == 0) return;
  batch_due_ = env::After(Now(), settings_.batch_wait);
  context_.broker->timers().At(*batch_due_, [weak = weak_from_this()] {
    const std::shared_ptr<Runner> runner = weak.lock();
    if (runner == nullptr) return;
    const env::MutexLock lock(runner->mutex_);
    runner->StartLoops();
  });
}

// Usually a job is finished when Start returns. The loop then has the last hold, and frees the
// worker and takes the next job with one acquisition of the lock. Otherwise Release follows later.
void Runner::Loop() {
  Job* job = NextJob(nullptr, /*is_first=*/true);
  while (job != nullptr) {
    Start(*job);
    job = NextJob(job->DropHolds() ? job : nullptr, /*is_first=*/false);
  }
}

Job* Runner::NextJob(Job* finished, bool is_first) {
  Returns behind;
  env::MutexLock lock(mutex_);
  const When now = Now();
  if (is_first) --starting_loops_;
  const std::shared_ptr<Job> freed =
      finished == nullptr ? nullptr : FreeWorker(*finished, now, &behind);
  if (settings_.circuit_breaker != nullptr && receiver_ != nullptr) WatchPause(now);
  Job* const next = jobs_.size() < workers() && ReadyCalls() > 0 ? MakeJob(now) : nullptr;
  Schedule();
  lock.Unlock();
  behind.Send();
  return next;
}

Job* Runner::MakeJob(When now) {
  if (is_paused_ && !AdmitNext(now)) return nullptr;
  // In a pause, a batch has one message, so that a bad one does not fail a good one.
  const std::size_t size = is_paused_ ? 1 : std::max<std::size_t>(settings_.batch, 1);
  for (std::size_t i = 0; !is_paused_ && i < size; ++i) UnparkNext();
  auto job = std::make_shared<Job>();
  job->order = order_;
  job->stops_on_expiry = settings_.stops_on_expiry || is_exactly_once_ || order_ != KeyOrder::kNone;
  job->expiries = expiries_;
  const bool blocks_key = order_ != KeyOrder::kNone && settings_.batch == 0;
  while (job->messages.size() < size) {
    Delivery* const delivery = waiting_.Next();
    if (delivery == nullptr) break;
    if (!MayStart(*delivery)) {
      SkipNext();
      if (is_paused_) break;  // the next one was not admitted
      continue;
    }
    if (blocks_key) job->key = delivery->message.ordering_key();
    job->leases.push_back(delivery->lease);
    job->messages.emplace_back(registration_.subscription, std::move(delivery->message),
                               delivery->attempt, job->stop.get_token());
    waiting_.Pop();
  }
  batch_due_.reset();
  StartBatchTimer();
  if (job->messages.empty()) return nullptr;
  job->runner = this;
  job->receiver = receiver_;
  job->decoding = {.format = settings_.format, .schemas = context_.schemas.get()};
  job->created = now;
  job->index = jobs_.size();
  prefetch_.OnBegin(now);
  return jobs_.emplace_back(std::move(job)).get();
}

bool Runner::MayStart(const Delivery& delivery) {
  // Holds takes the receiver's lock. Where a duplicate is harmless, OnExpiry comes soon enough.
  const bool must_check = is_exactly_once_ || order_ != KeyOrder::kNone || expiries_ > 0;
  if (!must_check || receiver_->Holds(delivery.lease)) return true;
  // Neither call has an effect on a message that is behind a suspended one.
  if (order_ == KeyOrder::kService) {
    static_cast<void>(receiver_->SuspendKey(delivery.lease, LaterMessages::kReturned));
  }
  receiver_->Return(delivery.lease, absl::ZeroDuration(), {});
  return false;
}

void Runner::SkipNext() {
  const std::string key = waiting_.Next()->message.ordering_key();
  waiting_.Pop();
  if (order_ != KeyOrder::kNone && settings_.batch == 0) waiting_.Unblock(key);
}

void Runner::Release(Job& job) {
  Returns behind;
  env::MutexLock lock(mutex_);
  const std::shared_ptr<Job> freed = FreeWorker(job, Now(), &behind);
  Schedule();
  lock.Unlock();
  behind.Send();
}

std::shared_ptr<Job> Runner::FreeWorker(Job& job, When now, Returns* behind) {
  jobs_.back()->index = job.index;
  std::swap(jobs_[job.index], jobs_.back());
  std::shared_ptr<Job> freed = std::move(jobs_.back());
  jobs_.pop_back();
  prefetch_.OnEnd(now, job.created, job.messages.size());
  if (job.key.empty()) return freed;
  admit_at_ = When::min();  // the key's next message may be untried
  // Stop has removed the messages that came from an earlier receiver.
  if (job.returns_key) *behind = {.receiver = receiver_, .deliveries = waiting_.RemoveKey(job.key)};
  waiting_.Unblock(job.key);
  return freed;
}

// --- One job ---

void Runner::Start(Job& job) {
  const Duration delay = middleware_.Before(job);
  if (delay > absl::ZeroDuration()) return Defer(job, delay);
  if (middleware_.empty()) return Call(job);
  for (const std::uint64_t lease : job.leases) {  // middleware may have taken long
    if (job.receiver->Holds(lease)) continue;
    job.is_expired = true;
    return Cancel(job);
  }
  MoveDecidedToEnd(job);
  Call(job);
}

void Runner::Defer(Job& job, Duration delay) {
  env::MutexLock lock(mutex_);
  job.resume_at = env::After(Now(), delay);
  if (receiver_ == nullptr || job.resume_at >= drain_until_.value_or(When::max())) {
    lock.Unlock();
    return Cancel(job);
  }
  deferred_.insert(&job);
  context_.broker->timers().At(job.resume_at,
                               [weak = weak_from_this(), weak_job = job.weak_from_this()] {
                                 if (const std::shared_ptr<Runner> runner = weak.lock())
                                   runner->Resume(weak_job.lock().get());
                               });
}

void Runner::Resume(Job* job) {
  const env::MutexLock lock(mutex_);
  if (deferred_.erase(job) == 0) return;  // Drain or Stop has cancelled it
  ++job->holds;                           // for the thread that starts it
  context_.pool->Post([this, job] {
    Start(*job);
    if (job->DropHolds()) Release(*job);
  });
}

void Runner::Cancel(Job& job) {
  const char* const reason = job.is_expired ? "the lease has expired" : "the consumer is stopping";
  for (internal::Result& result : job.results) {
    if (result.kind != internal::Result::Kind::kMissing) continue;  // middleware has decided
    result = internal::OutcomeResult(Retry(reason));
  }
  Complete(job);
}

void Runner::Call(Job& job) {
  settler_.CheckAttemptCount(job.messages.front());
  job.started = middleware_.empty() ? job.created : Now();
  if (settings_.timeout != absl::InfiniteDuration()) {
    context_.broker->timers().At(env::After(job.started, settings_.timeout),
                                 [weak = job.weak_from_this()] {
                                   if (const std::shared_ptr<Job> late = weak.lock())
                                     late->runner->TimeOut(*late);
                                 });
  }
  job.is_called = true;
  if (job.expiries != expiries_) CheckLeases(job);  // OnExpiry has skipped it
  registration_.handler->Run(job);
}

void Job::Finish() { runner->Complete(*this); }

void Runner::Complete(Job& job) {
  Duration elapsed;
  if (job.is_called) {
    elapsed = absl::FromChrono(Now() - job.started);
    stats_.duration.Add(elapsed);
  }
  const bool settles = !job.is_settled.exchange(true);
  std::vector<Outcome> postponed;  // those of the last messages, which are settled in order
  for (std::size_t i = 0; i < job.messages.size(); ++i) {
    Outcome outcome = settles ? settler_.OutcomeOf(job.results[i], job.messages[i])
                              : Retry("the handler took too long");
    middleware_.After(job, i, elapsed, outcome);
    if (!settles) continue;
    if (postponed.empty() && !settler_.NeedsCurrentPolicy(outcome, job.messages[i])) {
      settler_.Settle(job, i, std::move(outcome));
    } else {
      postponed.push_back(std::move(outcome));
    }
  }
  if (!postponed.empty()) {
    WithCurrentPolicy(job, [this, &job, postponed] {
      std::size_t index = job.messages.size() - postponed.size();
      for (const Outcome& outcome : postponed) settler_.Settle(job, index++, outcome);
    });
  }
  if (job.DropHolds(settles ? 2 : 1)) Release(job);  // the handler's, and that for settling
}

void Runner::WithCurrentPolicy(Job& job, std::function<void()> settle) {
  ++job.holds;
  context_.pool->Post([this, &job, settle = std::move(settle)] {
    settler_.ReadPolicy(registration_.subscription);
    settle();
    if (job.DropHolds()) Release(job);
  });
}

void Runner::TimeOut(Job& job) {
  if (job.is_settled.exchange(true)) return;
  stats_.Count(HandlerStats::kTimeout);
  const auto settle = [this, &job] {
    for (std::size_t i = 0; i < job.messages.size(); ++i) settler_.TimeOut(job, i);
  };
  const auto needs_policy = [this](const Message& message) {
    return settler_.NeedsCurrentPolicy(Retry(), message);
  };
  if (std::ranges::any_of(job.messages, needs_policy)) {
    WithCurrentPolicy(job, settle);
  } else {
    settle();
  }
  job.stop.request_stop();
  if (job.DropHolds()) Release(job);
}

void Runner::OnExpiry() {
  ++expiries_;
  for (const std::shared_ptr<Job>& job : Jobs()) {
    if (job->is_called) CheckLeases(*job);
  }
}

void Runner::CheckLeases(Job& job) {
  for (std::size_t i = 0; i < job.leases.size(); ++i) {
    // In this order: a message that has just been settled is not held either.
    if (job.receiver->Holds(job.leases[i]) || job.is_settled) continue;
    if (job.is_expired.exchange(true)) return;
    stats_.Count(HandlerStats::kLeaseExpired);
    context_.log(
        fmt::format("message {} of {}: its lease has expired; {}. If messages need longer than {}, "
                    "raise --max-lease (lease_max in C++)",
                    job.messages[i].id(), registration_.subscription,
                    job.stops_on_expiry ? "stopping the handler" : "it may be handled twice",
                    absl::FormatDuration(settings_.lease_max)));
    if (job.stops_on_expiry) job.stop.request_stop();
    return;
  }
}

}  // namespace sluice::consumer
