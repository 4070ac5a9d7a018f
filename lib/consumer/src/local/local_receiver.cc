// SPDX-License-Identifier: Apache-2.0
#include "local/local_receiver.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <iterator>
#include <utility>

#include "api/pubsub/message_codec.h"

namespace sluice::consumer {

/// Outlives the receiver in the callbacks that were posted.
struct LocalReceiver::Listener {
  env::Mutex mutex;  // also held while the functions run
  std::function<void()> on_change ABSL_GUARDED_BY(mutex);
  std::function<void()> on_expiry ABSL_GUARDED_BY(mutex);
  std::atomic<bool> is_posted = false;
};

LocalReceiver::LocalReceiver(LocalContext& context, ReceiverOptions options)
    : context_(context), options_(std::move(options)), listener_(std::make_shared<Listener>()) {
  listener_->on_change = options_.on_change;
  listener_->on_expiry = options_.on_expiry;
  const env::MutexLock lock(context_.mutex);
  context_.receivers.insert(this);
  StatusOr<SubscriptionName> name = SubscriptionName::Parse(options_.subscription);
  status_ = name.status();
  if (name.ok()) name_ = *std::move(name);
  Continue();
  Notify();
}

LocalReceiver::~LocalReceiver() {
  Close(absl::ZeroDuration());
  {
    const env::MutexLock lock(context_.mutex);
    context_.receivers.erase(this);
  }
  const env::MutexLock lock(listener_->mutex);
  listener_->on_change = nullptr;
  listener_->on_expiry = nullptr;
}

void LocalReceiver::Notify() {
  if (listener_->is_posted.exchange(true)) return;
  context_.callbacks.Post([listener = listener_] {
    listener->is_posted = false;
    const env::MutexLock lock(listener->mutex);
    if (listener->on_change) listener->on_change();
  });
}

void LocalReceiver::FindExpired() {
  context_.mutex.AssumeHeld();  // the analysis cannot tell that the caller's context is this one
  if (!options_.on_expiry) return;
  const std::int64_t before = expired_;
  for (auto& [id, lease] : leases_) {
    if (lease.ends_at <= context_.service.now() && !std::exchange(lease.is_expired, true))
      ++expired_;
  }
  if (expired_ == before) return;
  context_.callbacks.Post([listener = listener_] {
    const env::MutexLock lock(listener->mutex);
    if (listener->on_expiry) listener->on_expiry();
  });
  Continue();
}

void LocalReceiver::Post(Settled settled, Status status) {
  if (!settled) return;
  context_.callbacks.Post([settled = std::move(settled), status = std::move(status)]() mutable {
    settled(std::move(status));
  });
}

// --- Receiving ---

void LocalReceiver::Continue() {
  StartPull();
  context_.service.Settle();
}

void LocalReceiver::StartPull() {
  const auto held = static_cast<std::int64_t>(leases_.size() - parked_.size());
  std::int64_t room = options_.messages_max - held;
  if (flow_) room = std::min(room, flow_->messages + flow_->blocked + expired_ - held);
  if (is_stopped_ || pull_ || !status_.ok() || room <= 0 || bytes_ >= options_.bytes_max) return;
  const auto pull = context_.service.Pull(name_, static_cast<std::size_t>(room), this);
  if (!pull.ok()) return OnEnd(pull.status());
  pull_ = *pull;
}

void LocalReceiver::CancelPull() {
  if (pull_) context_.service.CancelPull(*std::exchange(pull_, std::nullopt));
}

void LocalReceiver::SetFlow(const FlowLimit& flow) {
  const env::MutexLock lock(context_.mutex);
  flow_ = flow;
  CancelPull();
  Continue();
}

void LocalReceiver::OnEnd(const Status& status) {
  pull_.reset();
  status_ = status;
  Notify();
}

void LocalReceiver::OnMessages(const core::PulledMessages& pulled) {
  pull_.reset();
  const Time now = context_.service.now();
  std::vector<core::AckId> taken;
  std::vector<core::AckId> surplus;
  for (const core::DeliveredMessage& message : pulled.messages) {
    const core::AckId id{pulled.subscription, message.token};
    const auto known = by_sequence_.find(message.token.sequence);
    const bool is_held = known != by_sequence_.end() && leases_.at(known->second).ends_at > now;
    if (!surplus.empty() || (!is_held && bytes_ >= options_.bytes_max)) {
      surplus.push_back(id);
      continue;
    }
    taken.push_back(id);
    if (is_held) {
      leases_.at(known->second).id = id;
    } else {
      Add(id, message);
    }
  }
  core::MessageMachine& machine = context_.service.machine();
  const Duration lease = std::max(options_.lease, options_.held_max);
  // The subscription exists: it has just delivered messages.
  static_cast<void>(machine.ModifyDeadlines(name_, taken, {&lease, 1}, now));
  static_cast<void>(machine.Return(name_, surplus, now));
  SendAcknowledgements();
  StartPull();
  Notify();
}

void LocalReceiver::Add(core::AckId id, const core::DeliveredMessage& message) {
  Delivery delivery{.lease = next_lease_++, .message = {}, .attempt = message.attempt};
  api::EncodeMessage(message, &delivery.message);
  const std::size_t bytes = delivery.message.ByteSizeLong();
  const Duration lease = std::max(options_.lease, options_.held_max);
  leases_.emplace(delivery.lease, Lease{.id = id,
                                        .bytes = bytes,
                                        .ends_at = context_.service.now() + lease,
                                        .key = delivery.message.ordering_key()});
  by_sequence_[id.token.sequence] = delivery.lease;
  bytes_ += static_cast<std::int64_t>(bytes);
  arrived_.push_back(std::move(delivery));
}

std::vector<Delivery> LocalReceiver::Take(std::size_t count_max) {
  const env::MutexLock lock(context_.mutex);
  std::vector<Delivery> taken;
  std::vector<LocalDelivery>& records = context_.deliveries[name_];
  while (!arrived_.empty() && taken.size() < count_max) {
    taken.push_back(std::move(arrived_.front()));
    arrived_.pop_front();
    const Delivery& delivery = taken.back();
    leases_.at(delivery.lease).record = records.size();
    records.push_back({.attempt = delivery.attempt, .message = delivery.message});
  }
  return taken;
}

Status LocalReceiver::status() const {
  const env::MutexLock lock(context_.mutex);
  return status_;
}

std::optional<SubscriptionProperties> LocalReceiver::properties() const {
  const env::MutexLock lock(context_.mutex);
  const auto found = context_.service.machine().GetSubscription(name_);
  if (!status_.ok() || !found.ok()) return std::nullopt;
  return SubscriptionProperties{.is_exactly_once = found->config.is_exactly_once,
                                .is_ordered = found->config.is_ordered};
}

// --- Settling ---

LocalReceiver::Leases::iterator LocalReceiver::FindHeld(std::uint64_t lease) {
  return unsent_.contains(lease) ? leases_.end() : leases_.find(lease);
}

void LocalReceiver::Finish(Leases::iterator lease, const StatusOr<core::AckReport>& report,
                           LocalDelivery::State state, Settled settled) {
  const Lease& entry = lease->second;
  const bool is_done = report.ok() && report->outcomes.front() == core::AckOutcome::kDone;
  Status status = report.status();
  if (report.ok() && !is_done && report->properties.is_exactly_once) {
    status = FailedPrecondition("the lease of the message expired before it was settled");
  }
  if (entry.record) {
    context_.deliveries[name_][*entry.record].state =
        is_done ? state : LocalDelivery::State::kExpired;
  }
  Post(std::move(settled), std::move(status));
  Forget(lease);
}

void LocalReceiver::Forget(Leases::iterator lease) {
  const auto& [id, entry] = *lease;
  if (entry.is_expired) --expired_;
  parked_.erase(id);
  const auto known = by_sequence_.find(entry.id.token.sequence);
  if (known != by_sequence_.end() && known->second == id) by_sequence_.erase(known);
  bytes_ -= static_cast<std::int64_t>(entry.bytes);
  leases_.erase(lease);
}

bool LocalReceiver::Holds(std::uint64_t lease) {
  const env::MutexLock lock(context_.mutex);
  const auto found = FindHeld(lease);
  return found != leases_.end() && found->second.ends_at > context_.service.now();
}

bool LocalReceiver::SuspendKey(std::uint64_t lease, LaterMessages /*later*/) {
  const env::MutexLock lock(context_.mutex);
  const auto first = FindHeld(lease);
  if (first == leases_.end() || first->second.key.empty()) return true;
  // What arrived after the first lease had expired is a redelivery.
  const Time last_end = first->second.ends_at + std::max(options_.lease, options_.held_max);
  for (auto at = std::next(first); at != leases_.end();) {
    const auto each = at++;
    const Lease& later = each->second;
    if (later.key != first->second.key || !later.record || later.ends_at >= last_end) continue;
    if (unsent_.contains(each->first)) continue;
    context_.deliveries[name_][*later.record].state = LocalDelivery::State::kReturned;
    first->second.behind.push_back(later.id);
    Forget(each);
  }
  return true;
}

bool LocalReceiver::Park(std::uint64_t lease) {
  const env::MutexLock lock(context_.mutex);
  const auto found = FindHeld(lease);
  if (found == leases_.end() || found->second.ends_at <= context_.service.now()) return false;
  const std::size_t bytes = std::exchange(found->second.bytes, 0);
  bytes_ -= static_cast<std::int64_t>(bytes);
  parked_[lease] += bytes;
  Continue();
  return true;
}

void LocalReceiver::Unpark(std::uint64_t lease) {
  const env::MutexLock lock(context_.mutex);
  EndParking(lease);
  Continue();
}

void LocalReceiver::EndParking(std::uint64_t lease) {
  if (const auto held = parked_.extract(lease)) {
    leases_.at(lease).bytes = held.mapped();
    bytes_ += static_cast<std::int64_t>(held.mapped());
  }
  if (const auto returned = parked_returns_.extract(lease)) {
    const Time now = context_.service.now();
    const Duration delay = std::max(returned.mapped().due - now, absl::ZeroDuration());
    static_cast<void>(
        context_.service.machine().ModifyDeadlines(name_, returned.mapped().ids, {&delay, 1}, now));
  }
}

void LocalReceiver::Acknowledge(std::uint64_t lease, Settled settled) {
  const env::MutexLock lock(context_.mutex);
  const auto found = FindHeld(lease);
  if (found == leases_.end()) {
    return Post(std::move(settled),
                FailedPrecondition("the message was already acknowledged or returned"));
  }
  found->second.settled = std::move(settled);
  unsent_.insert(lease);
  SendAcknowledgements();
  Continue();
}

void LocalReceiver::SendAcknowledgements() {
  for (auto at = unsent_.begin(); at != unsent_.end();) {
    const auto lease = leases_.find(*at);
    const auto report = context_.service.machine().Acknowledge(name_, {&lease->second.id, 1},
                                                               context_.service.now());
    if (report.ok() && report->outcomes.front() == core::AckOutcome::kUnordered) {
      ++at;
      continue;
    }
    at = unsent_.erase(at);
    Finish(lease, report, LocalDelivery::State::kAcknowledged, std::move(lease->second.settled));
  }
}

void LocalReceiver::Return(std::uint64_t lease, Duration delay, Settled settled) {
  const env::MutexLock lock(context_.mutex);
  const auto found = FindHeld(lease);
  if (found == leases_.end()) {
    return Post(std::move(settled),
                FailedPrecondition("the message was already acknowledged or returned"));
  }
  SendReturn(found, std::max(delay, absl::ZeroDuration()), std::move(settled));
  SendAcknowledgements();
  Continue();
}

void LocalReceiver::SendReturn(Leases::iterator lease, Duration delay, Settled settled) {
  if (lease->second.record) {
    LocalDelivery& record = context_.deliveries[name_][*lease->second.record];
    record.delay = delay;
    if (!record.message.ordering_key().empty()) ReturnArrived(record.message.ordering_key());
  }
  core::MessageMachine& machine = context_.service.machine();
  const Time now = context_.service.now();
  const bool is_parked = parked_.contains(lease->first);
  if (is_parked) {
    parked_returns_[lease->first] = {.ids = {lease->second.id}, .due = now + delay};
    delay = std::max(options_.lease, options_.held_max);
  }
  // A delayed return is a lease that expires after the delay.
  const auto report = machine.ModifyDeadlines(name_, {&lease->second.id, 1}, {&delay, 1}, now);
  if (const std::vector<core::AckId>& behind = lease->second.behind; !behind.empty()) {
    // An ordered subscription keeps them behind the first message itself.
    const bool is_ordered = report.ok() && report->properties.is_ordered;
    static_cast<void>(is_ordered ? machine.Return(name_, behind, now)
                                 : machine.ModifyDeadlines(name_, behind, {&delay, 1}, now));
    if (is_parked && !is_ordered) {
      std::ranges::copy(behind, std::back_inserter(parked_returns_[lease->first].ids));
    }
  }
  Finish(lease, report, LocalDelivery::State::kReturned, std::move(settled));
}

void LocalReceiver::ReturnArrived(const std::string& key) {
  std::vector<core::AckId> ids;
  std::erase_if(arrived_, [&](const Delivery& each) ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex) {
    if (each.message.ordering_key() != key) return false;
    const auto lease = leases_.find(each.lease);
    ids.push_back(lease->second.id);
    Forget(lease);
    return true;
  });
  static_cast<void>(context_.service.machine().Return(name_, ids, context_.service.now()));
}

void LocalReceiver::StopReceiving() {
  is_stopped_ = true;
  CancelPull();
  for (const Delivery& each : std::exchange(arrived_, {})) {
    SendReturn(leases_.find(each.lease), absl::ZeroDuration(), nullptr);
  }
  context_.service.Settle();
}

bool LocalReceiver::Drain() {
  const env::MutexLock lock(context_.mutex);
  is_stopped_ = true;
  CancelPull();
  return true;
}

bool LocalReceiver::is_drained() const {
  const env::MutexLock lock(context_.mutex);
  return is_stopped_ && arrived_.empty();
}

void LocalReceiver::Stop() {
  const env::MutexLock lock(context_.mutex);
  StopReceiving();
}

std::size_t LocalReceiver::Close(Duration limit) {
  std::size_t unconfirmed = 0;
  {
    const env::MutexLock lock(context_.mutex);
    StopReceiving();
    while (!parked_.empty()) EndParking(parked_.begin()->first);
    while (!parked_returns_.empty()) EndParking(parked_returns_.begin()->first);
    for (auto at = leases_.begin(); at != leases_.end();) {
      const auto lease = at++;
      if (!unsent_.contains(lease->first)) SendReturn(lease, absl::ZeroDuration(), nullptr);
    }
    SendAcknowledgements();
    for (const std::uint64_t left : std::exchange(unsent_, {})) {
      Post(std::move(leases_.at(left).settled), Unavailable("the receiver was closed"));
      ++unconfirmed;
    }
    leases_.clear();
    by_sequence_.clear();
    bytes_ = 0;
    expired_ = 0;
    context_.service.Settle();
  }
  if (limit > absl::ZeroDuration()) context_.callbacks.Drain(limit);
  return unconfirmed;
}

}  // namespace sluice::consumer
