// SPDX-License-Identifier: Apache-2.0
// The runner's calls of the handler: which messages get a worker, and how a call ends.
#include <algorithm>
#include <utility>

#include "runner.h"

namespace sluice::consumer {
namespace {

/// The loop on this thread, and the job that it has finished. The loop releases that when it asks
/// for the next one, so that both need the lock once.
struct LoopState {
  const Runner* runner = nullptr;
  std::shared_ptr<Job> finished = {};
};
thread_local LoopState loop;

bool IsOpen(const internal::Result& result) {
  return result.kind == internal::Result::Kind::kMissing;
}

}  // namespace

void Job::Finish() {
  if (arrivals.fetch_add(1) == 1) runner->Complete(std::move(self));
}

// --- Workers ---

// Batches of an ordered subscription are handled one after the other.
std::size_t Runner::workers() const {
  const bool is_ordered = order_.value_or(KeyOrder::kNone) != KeyOrder::kNone;
  return is_ordered && settings_.batch > 0 ? 1 : settings_.workers;
}

std::size_t Runner::ReadyCalls() const {
  if (receiver_ == nullptr) return 0;
  if (settings_.batch == 0) return lanes_.ready();
  const bool is_due = drain_until_ || (batch_due_ && Now() >= *batch_due_);
  return lanes_.size() / settings_.batch + (is_due && lanes_.size() % settings_.batch > 0 ? 1 : 0);
}

void Runner::StartLoops() {
  const std::size_t ready = ReadyCalls();
  while (searching_ < ready && jobs_.size() + searching_ < workers()) {
    ++searching_;
    context_.pool->Post([this] { Loop(); });
  }
}

void Runner::WatchBatch() {
  if (settings_.batch == 0 || batch_due_ || lanes_.size() == 0) return;
  batch_due_ = env::After(Now(), settings_.batch_wait);
  context_.broker->timers().At(*batch_due_, [weak = weak_from_this()] {
    const std::shared_ptr<Runner> runner = weak.lock();
    if (runner == nullptr) return;
    const std::lock_guard lock(runner->mutex_);
    runner->StartLoops();
  });
}

void Runner::Loop() {
  loop.runner = this;
  bool is_first = true;
  while (std::shared_ptr<Job> job = NextJob(std::exchange(is_first, false))) Begin(std::move(job));
  loop.runner = nullptr;
}

std::shared_ptr<Job> Runner::NextJob(bool is_first) {
  const std::shared_ptr<Job> finished = std::exchange(loop.finished, nullptr);
  std::shared_ptr<Job> next;
  Returns behind;
  {
    const std::lock_guard lock(mutex_);
    const When now = Now();
    if (is_first) --searching_;
    if (finished != nullptr) behind = FreeWorker(*finished, now);
    if (jobs_.size() < workers() && ReadyCalls() > 0) next = MakeJob(now);
    Proceed();
  }
  behind.Send();
  return next;
}

std::shared_ptr<Job> Runner::MakeJob(When now) {
  auto job = std::make_shared<Job>();
  job->order = order_.value_or(KeyOrder::kNone);
  job->expiries = expiries_;
  while (job->messages.size() < std::max<std::size_t>(settings_.batch, 1)) {
    Delivery* const delivery = lanes_.Next();
    if (delivery == nullptr) break;
    const bool has_lane = job->order != KeyOrder::kNone && settings_.batch == 0;
    if (!MayStart(*delivery)) {
      const std::string key = delivery->message.ordering_key();
      lanes_.Pop();
      if (has_lane) lanes_.Free(key);
      continue;
    }
    if (has_lane) job->lane = delivery->message.ordering_key();
    job->leases.push_back(delivery->lease);
    job->messages.emplace_back(registration_.subscription, std::move(delivery->message),
                               delivery->attempt, job->stop.get_token());
    lanes_.Pop();
  }
  batch_due_.reset();
  WatchBatch();
  if (job->messages.empty()) return nullptr;
  job->runner = this;
  job->receiver = receiver_;
  job->decoding = {.format = settings_.format, .schemas = context_.schemas.get()};
  job->created = now;
  job->place = jobs_.size();
  jobs_.push_back(job);
  prefetch_.OnBegin(now);
  return job;
}

bool Runner::MayStart(const Delivery& delivery) {
  // Asking takes the receiver's lock. Where a duplicate is harmless, OnExpiry comes soon enough.
  const bool is_in_doubt = is_exactly_once_ || order_ != KeyOrder::kNone || expiries_ > 0;
  if (!is_in_doubt || receiver_->Holds(delivery.lease)) return true;
  // Neither call has an effect on a message that is behind a suspended one.
  if (order_ == KeyOrder::kService) {
    static_cast<void>(receiver_->SuspendKey(delivery.lease, LaterMessages::kReturned));
  }
  receiver_->Return(delivery.lease, absl::ZeroDuration(), {});
  return false;
}

void Runner::Release(std::shared_ptr<Job> job) {
  if (loop.runner == this && loop.finished == nullptr) {
    loop.finished = std::move(job);
    return;
  }
  Returns behind;
  {
    const std::lock_guard lock(mutex_);
    behind = FreeWorker(*job, Now());
    Proceed();
  }
  behind.Send();
}

Runner::Returns Runner::FreeWorker(Job& job, When now) {
  jobs_.back()->place = job.place;
  std::swap(jobs_[job.place], jobs_.back());
  jobs_.pop_back();
  prefetch_.OnEnd(now, job.created, job.messages.size());
  Returns behind;
  if (job.lane.empty()) return behind;
  // Those that came with an earlier receiver were removed by Stop.
  if (job.returns_lane) behind = {.receiver = receiver_, .deliveries = lanes_.RemoveLane(job.lane)};
  lanes_.Free(job.lane);
  return behind;
}

// --- A call ---

void Runner::Begin(std::shared_ptr<Job> job) {
  if (middleware_.empty()) return Call(job);
  const Duration wait = middleware_.Before(*job);
  if (wait > absl::ZeroDuration()) return Pause(std::move(job), wait);
  for (std::size_t i = 0; i < job->messages.size(); ++i) {  // middleware may take long
    if (job->receiver->Holds(job->leases[i])) continue;
    job->is_expired = true;
    return Cancel(std::move(job));
  }
  MoveDecidedToEnd(*job);
  Call(job);
}

void Runner::Pause(std::shared_ptr<Job> job, Duration wait) {
  {
    const std::lock_guard lock(mutex_);
    job->resume_at = env::After(Now(), wait);
    if (receiver_ != nullptr && job->resume_at < drain_until_.value_or(When::max())) {
      context_.broker->timers().At(job->resume_at,
                                   [weak = weak_from_this(), paused = std::weak_ptr<Job>(job)] {
                                     const std::shared_ptr<Runner> runner = weak.lock();
                                     if (runner != nullptr) runner->Resume(paused.lock());
                                   });
      paused_.insert(std::move(job));
      return;
    }
  }
  Cancel(std::move(job));
}

void Runner::Resume(const std::shared_ptr<Job>& job) {
  const std::lock_guard lock(mutex_);
  if (job == nullptr || paused_.erase(job) == 0) return;  // the runner has stopped
  context_.pool->Post([this, job] { Begin(job); });
}

void Runner::Cancel(std::shared_ptr<Job> job) {
  const char* const reason = job->is_expired ? "the lease has expired" : "the consumer is stopping";
  for (internal::Result& result : job->results) {
    if (IsOpen(result)) result = internal::OutcomeResult(Retry(reason));
  }
  Complete(std::move(job));
}

void Runner::Call(const std::shared_ptr<Job>& job) {
  job->started = middleware_.empty() ? job->created : Now();
  if (settings_.timeout != absl::InfiniteDuration()) {
    context_.broker->timers().At(env::After(job->started, settings_.timeout),
                                 [weak = std::weak_ptr<Job>(job)] {
                                   if (const std::shared_ptr<Job> late = weak.lock())
                                     late->runner->TimeOut(late);
                                 });
  }
  job->self = job;
  job->is_called = true;
  if (job->expiries != expiries_) CheckLeases(*job);  // OnExpiry has skipped it
  registration_.handler->Run(*job);
  job->Finish();  // the second of two calls completes the job
}

void Runner::Complete(std::shared_ptr<Job> job) {
  Duration elapsed;
  if (job->is_called) {
    elapsed = absl::FromChrono(Now() - job->started);
    stats_.duration.Add(elapsed);
  }
  const bool is_late = job->is_settled.exchange(true);
  for (std::size_t i = 0; i < job->messages.size(); ++i) {
    Outcome outcome = is_late ? Retry("the handler took too long")
                              : settler_.OutcomeOf(job->results[i], job->messages[i]);
    middleware_.After(*job, i, elapsed, outcome);
    if (!is_late) settler_.Settle(job, i, std::move(outcome));
  }
  settler_.Done(std::move(job), is_late ? 1 : 2);
}

void Runner::TimeOut(std::shared_ptr<Job> job) {
  if (job->is_settled.exchange(true)) return;
  stats_.Count(HandlerStats::kTimeout);
  for (std::size_t i = 0; i < job->messages.size(); ++i) settler_.TimeOut(job, i);
  job->stop.request_stop();
  settler_.Done(std::move(job));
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
    context_.log(fmt::format("message {} of {}: its lease has expired; stopping the handler",
                             job.messages[i].id(), registration_.subscription));
    job.stop.request_stop();
    return;
  }
}

}  // namespace sluice::consumer
