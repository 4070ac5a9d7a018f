// SPDX-License-Identifier: Apache-2.0
#include "conformance/trial.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <iterator>

namespace sluice::consumer {

// A wait advances simulated time in these steps.
constexpr Duration kStep = absl::Milliseconds(100);

void Signal::Notify() {
  const env::MutexLock lock(mutex_);
  ++count_;
  changed_.NotifyAll();
}

std::uint64_t Signal::WaitBeyond(std::uint64_t seen, Duration limit) {
  const env::MutexLock lock(mutex_);
  changed_.WaitFor(mutex_, limit,
                   [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return count_ > seen; });
  return count_;
}

Trial::Trial(const ConformanceTarget& target, std::string_view id)
    : target_(target),
      prefix_(fmt::format("{}-{}", target.prefix, id)),
      signal_(std::make_shared<Signal>()),
      broker_(target.connect()) {}

std::string Trial::TopicName(std::string_view id) const {
  return fmt::format("projects/{}/topics/{}-{}", broker_->project(), prefix_, id);
}
std::string Trial::SubscriptionName(std::string_view id) const {
  return fmt::format("projects/{}/subscriptions/{}-{}", broker_->project(), prefix_, id);
}

Status Trial::CreateTopic(std::string_view id) {
  pubsub::Topic topic;
  topic.set_name(TopicName(id));
  return broker_->CreateTopic(topic).status();
}

Status Trial::Subscribe(pubsub::Subscription settings) {
  if (settings.name().empty()) settings.set_name(SubscriptionName());
  if (settings.topic().empty()) settings.set_topic(TopicName());
  if (settings.ack_deadline_seconds() == 0) {
    settings.set_ack_deadline_seconds(static_cast<int>(absl::ToInt64Seconds(kLeaseMin)));
  }
  return broker_->CreateSubscription(settings).status();
}

Status Trial::Begin(pubsub::Subscription settings) {
  SLUICE_RETURN_IF_ERROR(CreateTopic());
  return Subscribe(std::move(settings));
}

template <typename T, typename Start>
T Trial::AwaitResult(std::string_view what, const Start& start) {
  // Shared with the callback, which may run after the wait has ended.
  const auto promise = std::make_shared<std::promise<T>>();
  std::future<T> result = promise->get_future();
  start([promise, signal = signal_](T value) {
    promise->set_value(std::move(value));
    signal->Notify();
  });
  const auto is_ready = [&] {
    return result.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  };
  if (!WaitUntil(is_ready)) return Unexpected("{} got no result", what);
  return result.get();
}

StatusOr<pubsub::PublishResponse> Trial::Send(const pubsub::PublishRequest& request) {
  return AwaitResult<StatusOr<pubsub::PublishResponse>>(
      "a publish request",
      [&](Broker::Published published) { broker_->Publish(request, kSoon, std::move(published)); });
}

StatusOr<std::vector<std::string>> Trial::Publish(
    const std::vector<pubsub::PubsubMessage>& messages) {
  pubsub::PublishRequest request;
  request.set_topic(TopicName());
  for (const pubsub::PubsubMessage& each : messages) *request.add_messages() = each;
  SLUICE_ASSIGN_OR_RETURN(const pubsub::PublishResponse response, Send(request));
  SLUICE_RETURN_IF_ERROR(
      ExpectEqual("message ids", response.message_ids().size(), request.messages().size()));
  return std::vector<std::string>(response.message_ids().begin(), response.message_ids().end());
}

Status Trial::PublishData(const std::vector<std::string>& data, std::string_view key) {
  std::vector<pubsub::PubsubMessage> messages;
  for (const std::string& each : data) {
    messages.push_back(MessageOf(each));
    messages.back().set_ordering_key(std::string(key));
  }
  return Publish(messages).status();
}

bool Trial::WaitUntil(const std::function<bool()>& condition, Duration limit) {
  const env::MonotonicTime end = env::After(Now(), limit);
  std::uint64_t seen = 0;
  while (!condition()) {
    const Duration left = absl::FromChrono(end - Now());
    if (left <= absl::ZeroDuration()) return condition();
    if (target_.advance) {
      target_.advance(absl::ZeroDuration());  // runs callbacks
      if (!condition()) target_.advance(std::min(left, kStep));
    } else {
      seen = signal_->WaitBeyond(seen, left);
    }
  }
  return true;
}

void Trial::Pass(Duration span) {
  WaitUntil([] { return false; }, span);
}

Status Trial::Await(const std::function<void(Receiver::Settled)>& start) {
  return AwaitResult<Status>("a settlement", start);
}

pubsub::PubsubMessage MessageOf(std::string data,
                                const std::map<std::string, std::string>& attributes) {
  pubsub::PubsubMessage message;
  message.set_data(std::move(data));
  message.mutable_attributes()->insert(attributes.begin(), attributes.end());
  return message;
}

namespace {

ReceiverOptions Complete(Trial& trial, ReceiverOptions options) {
  if (options.subscription.empty()) options.subscription = trial.SubscriptionName();
  options.on_change = [signal = trial.signal()] { signal->Notify(); };
  return options;
}

}  // namespace

Inbox::Inbox(Trial& trial, ReceiverOptions options, std::shared_ptr<Broker> broker)
    : trial_(trial),
      broker_(std::move(broker)),
      receiver_(
          (broker_ ? *broker_ : trial.broker()).Receive(Complete(trial, std::move(options)))) {}

StatusOr<std::vector<Delivery>> Inbox::Next(std::size_t count, Duration limit) {
  std::vector<Delivery> messages;
  const auto has_all = [&] {
    auto more = receiver_->Take(count - messages.size());
    std::move(more.begin(), more.end(), std::back_inserter(messages));
    return messages.size() == count || !receiver_->status().ok();
  };
  trial_.WaitUntil(has_all, limit);
  if (messages.size() == count) return messages;
  SLUICE_RETURN_IF_ERROR(receiver_->status());
  return Unexpected("{} messages instead of {} within {}", messages.size(), count,
                    absl::FormatDuration(limit));
}

StatusOr<Delivery> Inbox::Next(Duration limit) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<Delivery> messages, Next(1, limit));
  return std::move(messages.front());
}

Status Inbox::ExpectNothing(Duration span) {
  std::vector<Delivery> messages;
  const auto has_some = [&] {
    messages = receiver_->Take(1);
    return !messages.empty();
  };
  if (!trial_.WaitUntil(has_some, span)) return receiver_->status();
  return Unexpected("the message \"{}\" arrived, attempt {}", messages[0].message.data(),
                    messages[0].attempt);
}

Status Inbox::Acknowledge(const Delivery& delivery) {
  return trial_.Await([&](Receiver::Settled settled) {
    receiver_->Acknowledge(delivery.lease, std::move(settled));
  });
}

Status Inbox::Return(const Delivery& delivery, Duration delay) {
  return trial_.Await([&](Receiver::Settled settled) {
    receiver_->Return(delivery.lease, delay, std::move(settled));
  });
}

Status Inbox::AcknowledgeAll(const std::vector<Delivery>& deliveries) {
  for (const Delivery& each : deliveries) SLUICE_RETURN_IF_ERROR(Acknowledge(each));
  return absl::OkStatus();
}

Status ExpectCode(std::string_view what, const Status& status, absl::StatusCode expected) {
  if (status.code() == expected) return absl::OkStatus();
  return Unexpected("{}: {} instead of {}", what, status.ToString(),
                    absl::StatusCodeToString(expected));
}

}  // namespace sluice::consumer
