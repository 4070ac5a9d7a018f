// SPDX-License-Identifier: Apache-2.0
// The runner's subscription: its receiver, how many messages it holds, and how it stops. The calls
// of the handler are in runner_calls.cc.
#include "runner.h"

#include <algorithm>
#include <limits>
#include <list>
#include <utility>

#include "shared_receiver.h"

namespace sluice::consumer {
namespace {

/// For abandoned handlers to stop, and for the service to confirm the return of their messages.
constexpr Duration kAbandonTimeout = absl::Seconds(1);
/// The most that is prefetched during a pause: what starts while a stream is being replaced.
constexpr std::int64_t kPausedPrefetchMax =
    std::int64_t{2} * env::CircuitBreaker::kUntriedPerSecond;

}  // namespace

Runner::Runner(Context* context, Registration registration, DeadLetterPolicy policy)
    : context_(*context),
      registration_(std::move(registration)),
      middleware_(&settings_.middleware, &context->log),
      settler_(context, &settings_, registration_.reply_topic, std::move(policy), &stats_, this),
      prefetch_(settings_.messages_max, std::max<std::size_t>(settings_.batch, 1), context->drain) {
  // A batch handler has a single worker if the subscription turns out to be ordered.
  if (settings_.batch == 0 || settings_.is_ordered == false) {
    prefetch_.SetWorkers(settings_.workers);
  }
}

// --- Receiving ---

void Runner::Open() {
  env::MutexLock lock(mutex_);
  if (receiver_ != nullptr) return;
  const FlowLimit flow = flow_ = WantedFlow();
  lock.Unlock();  // the receiver may call OnChange
  std::shared_ptr<Receiver> receiver =
      SharedReceiver::Open(&context_, {.subscription = registration_.subscription,
                                       .lease = settings_.lease,
                                       .held_max = settings_.lease_max,
                                       .messages_max = settings_.messages_max,
                                       .bytes_max = settings_.bytes_max,
                                       .on_change = [this] { OnChange(); },
                                       .warn = context_.log,
                                       .flow = flow,
                                       .on_expiry = [this] { OnExpiry(); }});
  lock.Lock();
  receiver_ = std::move(receiver);
  std::erase_if(opened_, [](const std::weak_ptr<Receiver>& each) { return each.expired(); });
  opened_.push_back(receiver_);
  // Reporting the error needs the consumer's lock, which the caller holds.
  if (!Refill().ok()) context_.pool->Post([this] { OnChange(); });
  Schedule();
}

Duration Runner::StreamAge() {
  const env::MutexLock lock(mutex_);
  return receiver_ == nullptr ? absl::ZeroDuration() : receiver_->StreamAge();
}

void Runner::OnChange() {
  env::MutexLock lock(mutex_);
  Status status = Refill();
  Schedule();
  lock.Unlock();
  if (!status.ok()) Fail(std::move(status));
}

Status Runner::Refill() {
  if (receiver_ == nullptr) return absl::OkStatus();
  std::vector<Delivery> arrived = receiver_->Take(std::numeric_limits<std::size_t>::max());
  // After Take, because the properties arrive with the first messages.
  if (const std::optional<SubscriptionProperties> properties = receiver_->properties()) {
    order_ = !settings_.is_ordered.value_or(properties->is_ordered) ? KeyOrder::kNone
             : properties->is_ordered                               ? KeyOrder::kService
                                                                    : KeyOrder::kConsumer;
    is_exactly_once_ = properties->is_exactly_once;
    waiting_.SetOrdered(order_ != KeyOrder::kNone && settings_.batch == 0);
    prefetch_.SetWorkers(workers());
  }
  for (Delivery& each : arrived) {
    if (parked_.KeepsKey(each.message.ordering_key())) {
      ParkBehind(std::move(each));
    } else {
      waiting_.Add(std::move(each));
    }
  }
  admit_at_ = When::min();
  StartBatchTimer();
  return receiver_->status();
}

void Runner::Schedule() {
  stats_.running.store(static_cast<std::int64_t>(jobs_.size()), std::memory_order_relaxed);
  stats_.waiting.store(static_cast<std::int64_t>(waiting_.size()), std::memory_order_relaxed);
  if (receiver_ == nullptr) return;
  if (settings_.circuit_breaker == nullptr) {
    StartLoops();
  } else {
    // The time is read first, so that the timer is set for any call that StartLoops finds not due.
    const When now = Now();
    WatchPause(now);
    StartLoops();
    StartPauseTimer(now);
  }
  if (const FlowLimit flow = WantedFlow(); flow != flow_) receiver_->SetFlow(flow_ = flow);
  if (drain_until_ && jobs_.empty() && waiting_.size() == 0 && parked_.empty() &&
      receiver_->is_drained()) {
    receiver_.reset();
  }
}

FlowLimit Runner::WantedFlow() const {
  // A run of messages with one key must not keep the other workers idle. Keys are handled in
  // parallel, so the drain time depends on the length of their queues.
  const auto behind = static_cast<std::int64_t>(waiting_.behind());
  const bool has_idle_workers = jobs_.size() + waiting_.ready() < workers();
  const bool are_queues_short =
      behind <= static_cast<std::int64_t>(waiting_.keys()) * prefetch_.limit();
  FlowLimit flow{.messages = prefetch_.limit(),
                 .messages_min = prefetch_.limit_min(),
                 .blocked = has_idle_workers && are_queues_short ? behind : 0,
                 .is_strict = prefetch_.is_strict()};
  if (is_paused_) {
    const std::int64_t most = is_hesitating_ ? 0 : kPausedPrefetchMax;
    flow.messages = std::max(flow.messages_min, std::min(flow.messages, most));
    flow.is_strict = true;
  }
  return flow;
}

// --- Stopping ---

std::array<ShutdownStep, 3> ShutdownSteps(Duration drain, Duration overtime) {
  return {
      {{&Runner::Drain, drain}, {&Runner::Stop, overtime}, {&Runner::Abandon, kAbandonTimeout}}};
}

void Runner::Drain() {
  env::MutexLock lock(mutex_);
  drain_until_ = env::After(Now(), context_.drain);
  const std::shared_ptr<Receiver> to_stop =
      receiver_ != nullptr && !receiver_->Drain() ? receiver_ : nullptr;
  review_at_ = When::min();
  const std::vector<Job*> too_late = TakeDeferred(*drain_until_);
  lock.Unlock();
  if (to_stop != nullptr) to_stop->Stop();
  for (Job* job : too_late) Cancel(*job);
  OnChange();
}

std::vector<Job*> Runner::TakeDeferred(When from) {
  std::vector<Job*> taken;
  for (const std::shared_ptr<Job>& job : jobs_) {
    if (job->resume_at >= from && deferred_.erase(job.get()) > 0) taken.push_back(job.get());
  }
  return taken;
}

void Runner::Stop() {
  env::MutexLock lock(mutex_);
  for (const std::shared_ptr<Job>& job : jobs_) job->is_interrupted = drain_until_.has_value();
  if (receiver_ == nullptr) return;
  const std::vector<Job*> deferred = TakeDeferred(When::min());
  while (parked_.kept_count() > 0) waiting_.AddFirst(Unpark(parked_.kept_begin()));
  const std::list<ParkedMessages::Delayed> delayed = std::exchange(parked_.delayed(), {});
  // Messages that wait for their key stay leased until the receiver is closed: when the one before
  // them is returned, the service takes them back without counting an attempt.
  Returns returns{.receiver = std::move(receiver_), .deliveries = waiting_.RemoveAll()};
  if (order_ == KeyOrder::kService) {
    if (settings_.batch > 0) returns.deliveries.clear();
    for (const Delivery& each : returns.deliveries) {
      static_cast<void>(
          returns.receiver->SuspendKey(each.lease, settler_.LaterMessagesFor(each.attempt)));
    }
  }
  batch_due_.reset();
  Schedule();
  lock.Unlock();
  returns.receiver->Stop();
  returns.Send();
  for (const ParkedMessages::Delayed& each : delayed) returns.receiver->Unpark(each.lease);
  for (Job* job : deferred) Cancel(*job);
}

void Runner::Fail(Status error) {
  Stop();
  context_.fail(std::move(error));
}

void Runner::Abandon() {
  for (const std::shared_ptr<Job>& job : Jobs()) {
    const bool settles = job->is_called && !job->is_settled.exchange(true);
    for (std::size_t i = 0; settles && i < job->messages.size(); ++i) {
      settler_.Return(*job, i, absl::ZeroDuration());
    }
    job->stop.request_stop();
    if (settles && job->DropHolds()) Release(*job);
  }
  env::MutexLock lock(mutex_);
  const std::vector<std::weak_ptr<Receiver>> opened = opened_;
  lock.Unlock();
  for (const std::weak_ptr<Receiver>& each : opened) {
    if (const std::shared_ptr<Receiver> receiver = each.lock()) receiver->Close(kAbandonTimeout);
  }
}

std::vector<std::shared_ptr<Job>> Runner::Jobs() {
  const env::MutexLock lock(mutex_);
  return jobs_;
}

void Runner::Returns::Send() const {
  for (const Delivery& each : deliveries) receiver->Return(each.lease, absl::ZeroDuration(), {});
}

}  // namespace sluice::consumer
