// SPDX-License-Identifier: Apache-2.0
// The runner's subscription: its receiver, how many messages it holds, and how it stops. The calls
// of the handler are in runner_calls.cc.
#include "runner.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace sluice::consumer {
namespace {

/// How long a receiver waits for the service to confirm the last settlements.
constexpr Duration kCloseLimit = absl::Seconds(10);
/// The same when the drain time is over.
constexpr Duration kAbandonCloseLimit = absl::Seconds(1);

}  // namespace

Runner::Runner(Context* context, Registration registration, DeadLetterPolicy policy)
    : context_(*context),
      registration_(std::move(registration)),
      middleware_(&settings_.middleware, &context->log),
      settler_(context, &settings_, registration_.reply_topic, std::move(policy), &stats_, this),
      prefetch_(settings_.messages_max, std::max<std::size_t>(settings_.batch, 1), context->drain) {
  // Batches may turn out to have a single worker.
  if (settings_.batch == 0 || settings_.is_ordered == false)
    prefetch_.SetWorkers(settings_.workers);
}

// --- Receiving ---

std::shared_ptr<Receiver> Runner::MakeReceiver(const FlowLimit& flow) {
  context_.open_ends.Add();
  std::unique_ptr<Receiver> receiver =
      context_.broker->Receive({.subscription = registration_.subscription,
                                .lease = settings_.lease,
                                .held_max = settings_.lease_max,
                                .messages_max = settings_.messages_max,
                                .bytes_max = settings_.bytes_max,
                                .on_change = [this] { OnChange(); },
                                .warn = context_.log,
                                .flow = flow,
                                .on_expiry = [this] { OnExpiry(); }});
  // The last job that holds it may end on a thread that must not block.
  return {receiver.release(), [&context = context_](Receiver* unused) {
            context.pool->Post([&context, owned = std::unique_ptr<Receiver>(unused)]() mutable {
              owned->Close(kCloseLimit);
              owned.reset();
              context.open_ends.Remove();
            });
          }};
}

void Runner::Open() {
  std::unique_lock lock(mutex_);
  if (receiver_ != nullptr) return;
  const FlowLimit flow = flow_ = WantedFlow();
  lock.unlock();
  std::shared_ptr<Receiver> receiver = MakeReceiver(flow);  // may call OnChange
  lock.lock();
  receiver_ = std::move(receiver);
  std::erase_if(opened_, [](const std::weak_ptr<Receiver>& each) { return each.expired(); });
  opened_.push_back(receiver_);
  // The consumer calls this with its own lock, which a failure needs.
  if (!Refill().ok()) context_.pool->Post([this] { OnChange(); });
  Proceed();
}

void Runner::OnChange() {
  Status status;
  {
    const std::lock_guard lock(mutex_);
    status = Refill();
    Proceed();
  }
  if (!status.ok()) Fail(std::move(status));
}

Status Runner::Refill() {
  if (receiver_ == nullptr) return absl::OkStatus();
  std::vector<Delivery> arrived = receiver_->Take(std::numeric_limits<std::size_t>::max());
  // After Take, since they arrive with the first messages.
  if (const std::optional<SubscriptionProperties> properties = receiver_->properties()) {
    order_ = !settings_.is_ordered.value_or(properties->is_ordered) ? KeyOrder::kNone
             : properties->is_ordered                               ? KeyOrder::kService
                                                                    : KeyOrder::kConsumer;
    is_exactly_once_ = properties->is_exactly_once;
    lanes_.SetOrdered(order_ != KeyOrder::kNone && settings_.batch == 0);
    prefetch_.SetWorkers(workers());
  }
  for (Delivery& each : arrived) lanes_.Add(std::move(each));
  WatchBatch();
  return receiver_->status();
}

void Runner::Proceed() {
  stats_.running.store(static_cast<std::int64_t>(jobs_.size()), std::memory_order_relaxed);
  stats_.waiting.store(static_cast<std::int64_t>(lanes_.size()), std::memory_order_relaxed);
  if (receiver_ == nullptr) return;
  StartLoops();
  if (const FlowLimit flow = WantedFlow(); flow != flow_) receiver_->SetFlow(flow_ = flow);
  if (drain_until_ && jobs_.empty() && lanes_.size() == 0 && receiver_->is_drained()) {
    receiver_.reset();
  }
}

FlowLimit Runner::WantedFlow() const {
  // A run of messages with one key must not keep the other workers idle. Lanes are handled side by
  // side, so what counts for the drain time is how deep they are.
  const auto behind = static_cast<std::int64_t>(lanes_.behind());
  const bool has_idle_workers = jobs_.size() + lanes_.ready() < workers();
  const bool are_lanes_short =
      behind <= static_cast<std::int64_t>(lanes_.keys()) * prefetch_.limit();
  return {.messages = prefetch_.limit(),
          .messages_min = prefetch_.limit_min(),
          .blocked = has_idle_workers && are_lanes_short ? behind : 0,
          .is_strict = prefetch_.is_strict()};
}

// --- Stopping ---

void Runner::Drain() {
  std::shared_ptr<Receiver> to_stop;
  std::vector<std::shared_ptr<Job>> too_late;
  {
    const std::lock_guard lock(mutex_);
    drain_until_ = env::After(Now(), context_.drain);
    if (receiver_ != nullptr && !receiver_->Drain()) to_stop = receiver_;
    too_late = TakePaused(*drain_until_);
  }
  if (to_stop != nullptr) to_stop->Stop();
  for (std::shared_ptr<Job>& job : too_late) Cancel(std::move(job));
  OnChange();
}

std::vector<std::shared_ptr<Job>> Runner::TakePaused(When from) {
  std::vector<std::shared_ptr<Job>> taken;
  for (const std::shared_ptr<Job>& job : jobs_) {
    if (job->resume_at >= from && paused_.erase(job) > 0) taken.push_back(job);
  }
  return taken;
}

void Runner::Stop() {
  Returns waiting;
  std::vector<std::shared_ptr<Job>> paused;
  {
    const std::lock_guard lock(mutex_);
    for (const std::shared_ptr<Job>& job : jobs_) job->is_interrupted = drain_until_.has_value();
    if (receiver_ == nullptr) return;
    paused = TakePaused(When::min());
    // Messages that wait for their key stay leased until the receiver is closed: if the one before
    // them is returned, the service takes them back without counting an attempt.
    waiting = {.receiver = std::move(receiver_), .deliveries = lanes_.RemoveAll()};
    if (order_ == KeyOrder::kService) {
      if (settings_.batch > 0) waiting.deliveries.clear();
      for (const Delivery& each : waiting.deliveries) {
        static_cast<void>(
            waiting.receiver->SuspendKey(each.lease, settler_.LaterMessagesFor(each.attempt)));
      }
    }
    batch_due_.reset();
    Proceed();
  }
  waiting.receiver->Stop();
  waiting.Send();
  for (std::shared_ptr<Job>& job : paused) Cancel(std::move(job));
}

void Runner::Fail(Status error) {
  Stop();
  context_.fail(std::move(error));
}

void Runner::Abandon() {
  for (std::shared_ptr<Job>& job : Jobs()) {
    const bool settles = job->is_called && !job->is_settled.exchange(true);
    for (std::size_t i = 0; settles && i < job->messages.size(); ++i) {
      settler_.Return(*job, i, absl::ZeroDuration());
    }
    job->stop.request_stop();
    if (settles) settler_.Done(std::move(job));
  }
  std::vector<std::weak_ptr<Receiver>> opened;
  {
    const std::lock_guard lock(mutex_);
    opened = opened_;
  }
  for (const std::weak_ptr<Receiver>& each : opened) {
    if (const std::shared_ptr<Receiver> receiver = each.lock()) receiver->Close(kAbandonCloseLimit);
  }
}

std::vector<std::shared_ptr<Job>> Runner::Jobs() {
  const std::lock_guard lock(mutex_);
  return jobs_;
}

void Runner::Returns::Send() const {
  for (const Delivery& each : deliveries) receiver->Return(each.lease, absl::ZeroDuration(), {});
}

}  // namespace sluice::consumer
