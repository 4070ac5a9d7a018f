// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/subscriber.h"

#include <google/pubsub/v1/pubsub.pb.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "env/posix/steady_clock.h"
#include "env/posix/system_random.h"
#include "inbox.h"
#include "lease_table.h"
#include "pull_stream.h"
#include "sluice/gcp/unary_client.h"

namespace sluice::gcp {
namespace {

namespace pubsub = google::pubsub::v1;
using Deadline = env::MonotonicTime;

constexpr Method kAcknowledge{"/google.pubsub.v1.Subscriber/Acknowledge", "subscription"};
constexpr Method kModifyAckDeadline{"/google.pubsub.v1.Subscriber/ModifyAckDeadline",
                                    "subscription"};
constexpr Duration kCallTimeout = absl::Seconds(20);
// How long to wait for the service to end a stream after our half-close.
constexpr Duration kDrainLimit = absl::Seconds(2);

/// The size of the larger of the two requests with ids, without the ids.
std::size_t RequestBytes(const SubscriberSettings& settings) {
  pubsub::ModifyAckDeadlineRequest request;
  request.set_subscription(settings.subscription);
  request.set_ack_deadline_seconds(ToSeconds(kAckDeadlineMax));
  return request.ByteSizeLong();
}

MessageIdentity IdentityFor(const pubsub::PubsubMessage& message) {
  return {.id = message.message_id(),
          .publish_seconds = message.publish_time().seconds(),
          .publish_nanos = message.publish_time().nanos()};
}

}  // namespace

std::string IdentityOf(const pubsub::PubsubMessage& message) {
  return fmt::format("{}@{}.{:09}", message.message_id(), message.publish_time().seconds(),
                     message.publish_time().nanos());
}

// The pool's loop runs the stream and sends the requests of the lease table, in Work. Other threads
// change the table and let Work run, unless it will anyway.
class Subscriber::Impl final : private PullStream::Owner,
                               private net::LoopTask,
                               private net::Timer {
 public:
  Impl(std::shared_ptr<ChannelPool> pool, SubscriberSettings settings)
      : settings_(std::move(settings)),
        pool_(std::move(pool)),
        client_(pool_),
        stream_(pool_.get(), &settings_, this),
        table_({.lease = settings_.lease,
                .held_max = settings_.held_max,
                .request_bytes = RequestBytes(settings_),
                .delayed_max = settings_.delayed_max},
               &random_) {
    const std::lock_guard lock(mutex_);
    WakeBy(Deadline::min());
  }

  StatusOr<std::optional<Delivery>> Next(Duration timeout) {
    std::unique_lock lock(mutex_);
    arrived_.wait_until(lock, env::After(clock_.Now(), timeout),
                        [this] { return !inbox_.empty() || !status_.ok(); });
    if (!inbox_.empty()) return inbox_.TakeOne();
    if (!status_.ok()) return status_;
    return std::optional<Delivery>();
  }

  std::vector<Delivery> Take(std::size_t count_max) {
    const std::lock_guard lock(mutex_);
    return inbox_.Take(count_max);
  }

  void Acknowledge(std::uint64_t lease, Settled settled) {
    {
      const std::lock_guard lock(mutex_);
      if (table_.Acknowledge(lease, settled)) return WakeBy(table_.next_time());
    }
    if (settled) {
      settled(FailedPrecondition("the message was already acknowledged or returned"));
    }
  }

  void Return(std::uint64_t lease, Duration delay, Settled settled) {
    Status status;
    {
      const std::lock_guard lock(mutex_);
      status = table_.Return(lease, delay, settled, clock_.Now());
      WakeBy(table_.next_time());
    }
    if (!status.ok() && settled) settled(std::move(status));
  }

  // Half-closes the stream and reads it to its end, so that messages already sent by the service
  // can be returned.
  void Stop() {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_stopping_, true)) return;
    for (const Delivery& delivery : inbox_.Take(inbox_.size())) ReturnUnseen(delivery.lease);
    WakeBy(Deadline::min());
  }

  std::size_t Close(Duration limit) {
    Stop();
    LeaseTable::PendingCallbacks callbacks;
    {
      std::unique_lock lock(mutex_);
      if (is_closed_) return 0;
      const auto has_ended = [this] { return has_ended_; };
      changed_.wait_until(lock, env::After(clock_.Now(), std::min(limit, kDrainLimit)), has_ended);
      is_cancelled_ = true;
      WakeBy(Deadline::min());
      changed_.wait(lock, has_ended);
      table_.ReturnAll();
      WakeBy(Deadline::min());
      changed_.wait_until(lock, env::After(clock_.Now(), limit),
                          [this] { return table_.is_empty(); });
      table_.FailPending(Unavailable("the subscriber was closed before the response"), &callbacks);
      is_closed_ = true;
    }
    client_.Close(absl::ZeroDuration());
    LeaveLoop();
    for (auto& [settled, status] : callbacks) settled(std::move(status));
    return callbacks.size();
  }

  Status status() const {
    const std::lock_guard lock(mutex_);
    return status_;
  }
  std::optional<SubscriptionProperties> properties() const {
    const std::lock_guard lock(mutex_);
    return properties_;
  }

 private:
  // --- Any thread, with the lock ---

  /// Lets Work run at this time or earlier.
  void WakeBy(Deadline when) {
    if (when >= wake_at_ || is_closed_) return;
    wake_at_ = Deadline::min();
    pool_->loop().Post(this);
  }

  void ReturnUnseen(std::uint64_t lease) {
    Settled none;
    IgnoreError(table_.Return(lease, absl::ZeroDuration(), none, clock_.Now()),
                "a message that nobody has seen is held");
  }

  /// The service applies the limits to each stream, but messages of a broken stream are still held.
  [[nodiscard]] bool HasRoom() const {
    return is_stopping_ || (table_.held().messages < settings_.messages_max &&
                            table_.held().bytes < settings_.bytes_max);
  }
  [[nodiscard]] bool IsStreamCrowded() const {
    const LeaseTable::Load& delayed = table_.delayed_on_stream();
    return delayed.messages > 0 && (delayed.messages * 2 >= settings_.messages_max ||
                                    delayed.bytes * 2 >= settings_.bytes_max);
  }

  // --- The loop's thread ---

  void Run() override { Work(); }
  void OnTime() override { Work(); }

  void Work() {
    std::vector<LeaseTable::Call> calls;
    {
      const std::lock_guard lock(mutex_);
      const Deadline now = clock_.Now();
      while (std::optional<LeaseTable::Call> call = table_.NextCall(now)) {
        calls.push_back(*std::move(call));
      }
      if (is_stopping_) stream_.Stop();
      if (is_cancelled_) stream_.Cancel();
      if (HasRoom()) stream_.Resume();
      if (IsStreamCrowded()) stream_.Replace();
      const int opened = stream_.opened();
      const Deadline next = std::min(stream_.Run(), table_.next_time());
      if (stream_.opened() > opened) table_.BeginStream();
      if (is_stopping_ && !stream_.is_open()) has_ended_ = true;
      changed_.notify_all();
      SetTimer(next, now);
    }
    for (LeaseTable::Call& call : calls) Send(std::move(call));
  }

  void SetTimer(Deadline next, Deadline now) {
    wake_at_ = next;
    if (next == Deadline::max() || is_closed_) return pool_->loop().timers().Clear(this);
    pool_->loop().timers().Set(this, std::max(next, now));
  }

  bool OnResponse(pubsub::StreamingPullResponse* response) override {
    bool has_changed = false;
    bool has_room = false;
    {
      const std::lock_guard lock(mutex_);
      has_changed = TakeProperties(*response);
      has_changed = TakeMessages(response) || has_changed;
      has_room = HasRoom();
      WakeBy(table_.next_time());
    }
    if (has_changed && settings_.on_change) settings_.on_change();
    return has_room;
  }

  bool TakeProperties(const pubsub::StreamingPullResponse& response) {
    if (!response.has_subscription_properties()) return false;
    const auto& given = response.subscription_properties();
    const SubscriptionProperties properties{
        .is_exactly_once = given.exactly_once_delivery_enabled(),
        .is_ordered = given.message_ordering_enabled()};
    if (properties_ == properties) return false;
    properties_ = properties;
    table_.ExpectFailedIds(properties.is_exactly_once);
    return true;
  }

  bool TakeMessages(pubsub::StreamingPullResponse* response) {
    const std::size_t before = inbox_.size();
    const Deadline now = clock_.Now();
    inbox_.Reserve(static_cast<std::size_t>(response->received_messages_size()));
    for (pubsub::ReceivedMessage& received : *response->mutable_received_messages()) {
      const std::optional<LeaseTable::Id> lease =
          table_.Add(IdentityFor(received.message()), received.mutable_ack_id(),
                     static_cast<std::int64_t>(received.message().ByteSizeLong()), now,
                     !received.message().ordering_key().empty());
      if (!lease) continue;
      if (is_stopping_) {
        ReturnUnseen(*lease);
        continue;
      }
      inbox_.Add({.lease = *lease,
                  .message = std::move(*received.mutable_message()),
                  .attempt = received.delivery_attempt()});
    }
    if (inbox_.size() == before) return false;
    arrived_.notify_all();
    return true;
  }

  void OnEnd(const Status& error) override {
    {
      const std::lock_guard lock(mutex_);
      if (!error.ok()) status_ = error;
      arrived_.notify_all();
      WakeBy(Deadline::min());
    }
    if (!error.ok() && settings_.on_change) settings_.on_change();
  }

  void Send(LeaseTable::Call call) {
    std::string head;
    if (call.kind == LeaseTable::Kind::kAcknowledge) {
      pubsub::AcknowledgeRequest request;
      request.set_subscription(settings_.subscription);
      head = request.SerializeAsString();
    } else {
      pubsub::ModifyAckDeadlineRequest request;
      request.set_subscription(settings_.subscription);
      request.set_ack_deadline_seconds(ToSeconds(call.deadline));
      head = request.SerializeAsString();
    }
    const Method& method =
        call.kind == LeaseTable::Kind::kAcknowledge ? kAcknowledge : kModifyAckDeadline;
    auto sent = std::make_unique<LeaseTable::Call>(std::move(call));
    const std::string_view parts[] = {head, sent->ack_ids.encoded()};
    client_.Send(method, settings_.subscription, parts, kCallTimeout,
                 [this, sent = std::move(sent)](const Status& status) { Answered(*sent, status); });
  }

  void Answered(const LeaseTable::Call& call, const Status& status) {
    LeaseTable::PendingCallbacks callbacks;
    {
      const std::lock_guard lock(mutex_);
      table_.OnResponse(call, status, clock_.Now(), &callbacks);
    }
    for (auto& [settled, outcome] : callbacks) settled(std::move(outcome));
    Work();
  }

  /// Requires: is_closed_, so that nobody lets Work run any more.
  void LeaveLoop() {
    bool has_left = false;
    pool_->loop().Post([this, &has_left] {
      pool_->loop().timers().Clear(this);
      const std::lock_guard lock(mutex_);
      has_left = true;
      changed_.notify_all();
    });
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&has_left] { return has_left; });
  }

  const SubscriberSettings settings_;
  const env::SteadyClock clock_;
  env::SystemRandom random_;
  const std::shared_ptr<ChannelPool> pool_;
  UnaryClient client_;
  PullStream stream_;  // the loop's thread

  mutable std::mutex mutex_;         // guards the rest
  std::condition_variable arrived_;  // for Next: a message or an error
  std::condition_variable changed_;  // for Close
  LeaseTable table_;
  Inbox inbox_;
  std::optional<SubscriptionProperties> properties_;
  Status status_;
  Deadline wake_at_ = Deadline::max();  // when Work runs; in the past: it is about to
  bool is_stopping_ = false;
  bool is_cancelled_ = false;  // the stream ends at once
  bool has_ended_ = false;     // there is no stream, and none follows
  bool is_closed_ = false;
};

Subscriber::Subscriber(std::shared_ptr<ChannelPool> pool, SubscriberSettings settings)
    : impl_(std::make_unique<Impl>(std::move(pool), std::move(settings))) {}
Subscriber::~Subscriber() { Close(absl::ZeroDuration()); }

StatusOr<std::optional<Delivery>> Subscriber::Next(Duration timeout) {
  return impl_->Next(timeout);
}
std::vector<Delivery> Subscriber::Take(std::size_t count_max) { return impl_->Take(count_max); }
void Subscriber::Acknowledge(std::uint64_t lease, Settled settled) {
  impl_->Acknowledge(lease, std::move(settled));
}
void Subscriber::Return(std::uint64_t lease, Duration delay, Settled settled) {
  impl_->Return(lease, delay, std::move(settled));
}
void Subscriber::Stop() { impl_->Stop(); }
std::size_t Subscriber::Close(Duration limit) { return impl_->Close(limit); }
Status Subscriber::status() const { return impl_->status(); }
std::optional<SubscriptionProperties> Subscriber::properties() const { return impl_->properties(); }
std::optional<bool> Subscriber::is_exactly_once() const {
  const std::optional<SubscriptionProperties> properties = impl_->properties();
  if (!properties) return std::nullopt;
  return properties->is_exactly_once;
}

}  // namespace sluice::gcp
