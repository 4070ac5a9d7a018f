// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/local_broker.h"

#include <utility>

#include "local/local_receiver.h"
#include "local/local_timers.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"

namespace sluice::consumer {

struct LocalBroker::Impl {
  explicit Impl(LocalBrokerOptions options)
      : project(std::move(options.project)),
        context(env::SystemClock().Now()),
        timers(context, options.short_wait) {}

  template <typename F>
  auto WithService(F call) {
    const env::MutexLock lock(context.mutex);
    return call(context.service);
  }

  const std::string project;
  LocalContext context;
  LocalTimers timers;
};

LocalBroker::LocalBroker(LocalBrokerOptions options)
    : impl_(std::make_unique<Impl>(std::move(options))) {}

LocalBroker::~LocalBroker() { impl_->context.callbacks.Stop(); }

const std::string& LocalBroker::project() const { return impl_->project; }

Timers& LocalBroker::timers() { return impl_->timers; }

bool LocalBroker::CanCallerWait() { return !impl_->context.callbacks.IsCurrent(); }

Status LocalBroker::Connect() { return absl::OkStatus(); }

StatusOr<pubsub::Topic> LocalBroker::GetTopic(const std::string& name) {
  return impl_->WithService([&](LocalService& service) { return service.GetTopic(name); });
}

StatusOr<pubsub::Topic> LocalBroker::CreateTopic(const pubsub::Topic& topic) {
  return impl_->WithService([&](LocalService& service) { return service.CreateTopic(topic); });
}

StatusOr<pubsub::Subscription> LocalBroker::GetSubscription(const std::string& name) {
  return impl_->WithService([&](LocalService& service) { return service.GetSubscription(name); });
}

StatusOr<pubsub::Subscription> LocalBroker::CreateSubscription(
    const pubsub::Subscription& subscription) {
  return impl_->WithService(
      [&](LocalService& service) { return service.CreateSubscription(subscription); });
}

StatusOr<pubsub::Subscription> LocalBroker::UpdateSubscription(
    const pubsub::UpdateSubscriptionRequest& request) {
  const env::MutexLock lock(impl_->context.mutex);
  auto updated = impl_->context.service.UpdateSubscription(request);
  for (LocalReceiver* receiver : impl_->context.receivers) receiver->Notify();
  return updated;
}

StatusOr<pubsub::Schema> LocalBroker::GetSchema(const std::string& name) {
  return impl_->WithService([&](LocalService& service) { return service.GetSchema(name); });
}

void LocalBroker::Publish(const pubsub::PublishRequest& request, Duration /*timeout*/,
                          Published published) {
  auto response =
      impl_->WithService([&](LocalService& service) { return service.Publish(request); });
  impl_->context.callbacks.Post(
      [published = std::move(published), response = std::move(response)]() mutable {
        published(std::move(response));
      });
}

std::unique_ptr<Receiver> LocalBroker::Receive(ReceiverOptions options) {
  return std::make_unique<LocalReceiver>(impl_->context, std::move(options));
}

// --- For tests ---

Status LocalBroker::Subscribe(std::string_view subscription, std::string_view topic) {
  pubsub::Subscription wanted;
  SLUICE_ASSIGN_OR_RETURN(*wanted.mutable_name(), FullSubscriptionName(*this, subscription));
  SLUICE_ASSIGN_OR_RETURN(*wanted.mutable_topic(), FullTopicName(*this, topic));
  const env::MutexLock lock(impl_->context.mutex);
  LocalService& service = impl_->context.service;
  if (!service.GetTopic(wanted.topic()).ok()) {
    pubsub::Topic missing;
    missing.set_name(wanted.topic());
    SLUICE_RETURN_IF_ERROR(service.CreateTopic(missing).status());
  }
  return service.CreateSubscription(wanted).status();
}

Status LocalBroker::DeleteSubscription(std::string_view subscription) {
  SLUICE_ASSIGN_OR_RETURN(const std::string name, FullSubscriptionName(*this, subscription));
  return impl_->WithService(
      [&](LocalService& service) { return service.DeleteSubscription(name); });
}

StatusOr<pubsub::Schema> LocalBroker::CreateSchema(const pubsub::Schema& schema) {
  return impl_->WithService([&](LocalService& service) { return service.CreateSchema(schema); });
}

void LocalBroker::Advance(Duration span) {
  impl_->timers.Advance(span);
  {
    const env::MutexLock lock(impl_->context.mutex);
    for (LocalReceiver* receiver : impl_->context.receivers) receiver->FindExpired();
  }
  impl_->context.callbacks.Drain();
}

Status LocalBroker::WaitUntilIdle(Duration limit) {
  return impl_->context.callbacks.WaitUntilIdle(limit);
}

std::vector<pubsub::PubsubMessage> LocalBroker::Messages(std::string_view topic) const {
  const StatusOr<std::string> name = FullTopicName(*this, topic);
  if (!name.ok()) return {};
  const env::MutexLock lock(impl_->context.mutex);
  return impl_->context.service.Published(*name).value_or(std::vector<pubsub::PubsubMessage>());
}

std::vector<LocalDelivery> LocalBroker::Deliveries(std::string_view subscription) const {
  const StatusOr<std::string> text = FullSubscriptionName(*this, subscription);
  if (!text.ok()) return {};
  const env::MutexLock lock(impl_->context.mutex);
  const auto found = impl_->context.deliveries.find(*SubscriptionName::Parse(*text));
  return found == impl_->context.deliveries.end() ? std::vector<LocalDelivery>() : found->second;
}

}  // namespace sluice::consumer
