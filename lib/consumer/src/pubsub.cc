// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/pubsub.h"

#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/google_host.h"
#include "env/backoff.h"
#include "env/sleep.h"
#include "net/event_loop.h"
#include "pubsub_place.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"
#include "sluice/gcp/channel_pool.h"
#include "sluice/gcp/subscriber.h"
#include "sluice/gcp/transient.h"
#include "sluice/gcp/unary_client.h"
#include "system_timers.h"

namespace sluice::consumer {
namespace {

using gcp::Method;
using google::protobuf::MessageLite;

constexpr Method kGetTopic{"/google.pubsub.v1.Publisher/GetTopic", "topic"};
constexpr Method kListTopicSubscriptions{"/google.pubsub.v1.Publisher/ListTopicSubscriptions",
                                         "topic"};
constexpr Method kCreateTopic{"/google.pubsub.v1.Publisher/CreateTopic", "name"};
constexpr Method kGetSubscription{"/google.pubsub.v1.Subscriber/GetSubscription", "subscription"};
constexpr Method kCreateSubscription{"/google.pubsub.v1.Subscriber/CreateSubscription", "name"};
constexpr Method kUpdateSubscription{"/google.pubsub.v1.Subscriber/UpdateSubscription",
                                     "subscription.name"};
constexpr Method kGetSchema{"/google.pubsub.v1.SchemaService/GetSchema", "name"};
constexpr Duration kCallTimeout = absl::Seconds(20);

std::string EnvironmentVariable(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the variables
  const char* const value = std::getenv(name);  // tidy: allow(banned-call) names the service
  return value == nullptr ? "" : value;
}

class PubSubReceiver final : public Receiver {
 public:
  PubSubReceiver(std::shared_ptr<gcp::ChannelPool> pool, ReceiverOptions options)
      : subscriber_(std::move(pool), {.subscription = std::move(options.subscription),
                                      .lease = options.lease,
                                      .held_max = options.held_max,
                                      .messages_max = options.messages_max,
                                      .bytes_max = options.bytes_max,
                                      .warn = std::move(options.warn),
                                      .on_change = std::move(options.on_change),
                                      .flow = options.flow,
                                      .on_expiry = std::move(options.on_expiry)}) {}

  std::vector<Delivery> Take(std::size_t count_max) override { return subscriber_.Take(count_max); }
  [[nodiscard]] Status status() const override { return subscriber_.status(); }
  [[nodiscard]] std::optional<SubscriptionProperties> properties() const override {
    return subscriber_.properties();
  }
  void Acknowledge(std::uint64_t lease, Settled settled) override {
    subscriber_.Acknowledge(lease, std::move(settled));
  }
  void Return(std::uint64_t lease, Duration delay, Settled settled) override {
    subscriber_.Return(lease, delay, std::move(settled));
  }
  void Stop() override { subscriber_.Stop(); }
  std::size_t Close(Duration limit) override { return subscriber_.Close(limit); }
  void SetFlow(const FlowLimit& flow) override { subscriber_.SetFlow(flow); }
  [[nodiscard]] bool Holds(std::uint64_t lease) override { return subscriber_.Holds(lease); }
  [[nodiscard]] bool SuspendKey(std::uint64_t lease, LaterMessages later) override {
    subscriber_.SuspendKey(lease, later);
    return true;
  }
  [[nodiscard]] bool Park(std::uint64_t lease) override { return subscriber_.Park(lease); }
  void Unpark(std::uint64_t lease) override { subscriber_.Unpark(lease); }
  [[nodiscard]] bool Drain() override {
    subscriber_.Drain();
    return true;
  }
  [[nodiscard]] bool is_drained() const override { return subscriber_.is_drained(); }
  [[nodiscard]] Duration StreamAge() const override { return subscriber_.StreamAge(); }

 private:
  gcp::Subscriber subscriber_;
};

/// Receives nothing, since the broker could not connect.
class FailedReceiver final : public Receiver {
 public:
  explicit FailedReceiver(Status status) : status_(std::move(status)) {}

  std::vector<Delivery> Take(std::size_t /*count_max*/) override { return {}; }
  [[nodiscard]] Status status() const override { return status_; }
  [[nodiscard]] std::optional<SubscriptionProperties> properties() const override { return {}; }
  void Acknowledge(std::uint64_t /*lease*/, Settled settled) override {
    if (settled) settled(status_);
  }
  void Return(std::uint64_t /*lease*/, Duration /*delay*/, Settled settled) override {
    if (settled) settled(status_);
  }
  void Stop() override {}
  std::size_t Close(Duration /*limit*/) override { return 0; }

 private:
  const Status status_;
};

/// The channels, and the client that uses them.
struct Connection {
  explicit Connection(std::shared_ptr<gcp::ChannelPool> used) : pool(used), client(used) {}

  const std::shared_ptr<gcp::ChannelPool> pool;
  gcp::UnaryClient client;
};

class PubSubBroker final : public Broker {
 public:
  explicit PubSubBroker(const PubSubOptions& options)
      : place_(FindPubSub(options.project, options.service, EnvironmentVariable)),
        channels_(options.channels),
        retry_max_(options.retry_max) {}

  ~PubSubBroker() override {
    // The loop's thread cannot join itself.
    if (connection_ == nullptr || !connection_->pool->loop().IsOwnThread()) return;
    std::thread([connection = std::move(connection_)]() mutable { connection.reset(); }).detach();
  }

  [[nodiscard]] const std::string& project() const override { return place_.project; }
  [[nodiscard]] bool is_google() const override {
    const std::string_view target = place_.address.target;
    return IsGoogleHost(target.substr(0, target.rfind(':')));
  }

  Status Connect() override { return EnsureConnection().status(); }

  StatusOr<pubsub::Topic> GetTopic(const std::string& name) override {
    pubsub::GetTopicRequest request;
    request.set_topic(name);
    return Call<pubsub::Topic>(kGetTopic, name, request);
  }
  StatusOr<bool> HasSubscription(const std::string& topic) override {
    pubsub::ListTopicSubscriptionsRequest request;
    request.set_topic(topic);
    request.set_page_size(1);
    SLUICE_ASSIGN_OR_RETURN(const auto page, Call<pubsub::ListTopicSubscriptionsResponse>(
                                                 kListTopicSubscriptions, topic, request));
    return !page.subscriptions().empty() || !page.next_page_token().empty();
  }
  StatusOr<pubsub::Topic> CreateTopic(const pubsub::Topic& topic) override {
    return Call<pubsub::Topic>(kCreateTopic, topic.name(), topic);
  }
  StatusOr<pubsub::Subscription> GetSubscription(const std::string& name) override {
    pubsub::GetSubscriptionRequest request;
    request.set_subscription(name);
    return Call<pubsub::Subscription>(kGetSubscription, name, request);
  }
  StatusOr<pubsub::Subscription> CreateSubscription(
      const pubsub::Subscription& subscription) override {
    return Call<pubsub::Subscription>(kCreateSubscription, subscription.name(), subscription);
  }
  StatusOr<pubsub::Subscription> UpdateSubscription(
      const pubsub::UpdateSubscriptionRequest& request) override {
    return Call<pubsub::Subscription>(kUpdateSubscription, request.subscription().name(), request);
  }
  StatusOr<pubsub::Schema> GetSchema(const std::string& name) override {
    pubsub::GetSchemaRequest request;
    request.set_name(name);
    return Call<pubsub::Schema>(kGetSchema, name, request);
  }

  void Publish(const pubsub::PublishRequest& request, Duration timeout,
               Published published) override {
    const StatusOr<Connection*> connection = EnsureConnection();
    if (!connection.ok()) return published(connection.status());
    (*connection)
        ->client.Ask<pubsub::PublishResponse>(gcp::kPublish, request.topic(), request, timeout,
                                              std::move(published));
  }

  std::unique_ptr<Receiver> Receive(ReceiverOptions options) override {
    const StatusOr<Connection*> connection = EnsureConnection();
    if (!connection.ok()) return std::make_unique<FailedReceiver>(connection.status());
    return std::make_unique<PubSubReceiver>((*connection)->pool, std::move(options));
  }

  [[nodiscard]] Timers& timers() override { return timers_; }

  [[nodiscard]] bool CanCallerWait() override {
    const env::MutexLock lock(mutex_);
    return !timers_.IsCurrent() &&
           (connection_ == nullptr || !connection_->pool->loop().IsOwnThread());
  }

 private:
  /// Connects at the first call. After a failure, the next call tries again.
  StatusOr<Connection*> EnsureConnection() {
    const env::MutexLock lock(mutex_);
    if (connection_ == nullptr) {
      SLUICE_ASSIGN_OR_RETURN(std::shared_ptr<gcp::ChannelPool> pool,
                              gcp::ChannelPool::Make(place_.address, channels_));
      connection_ = std::make_unique<Connection>(std::move(pool));
    }
    return connection_.get();
  }

  template <typename Response>
  StatusOr<Response> Call(const Method& method, const std::string& resource,
                          const MessageLite& request) {
    SLUICE_ASSIGN_OR_RETURN(Connection* const connection, EnsureConnection());
    env::SystemRandom random;
    env::Backoff backoff;
    const env::MonotonicTime end = env::After(timers_.Now(), retry_max_);
    for (;;) {
      StatusOr<Response> response =
          connection->client.Ask<Response>(method, resource, request, kCallTimeout);
      const Duration delay = backoff.Next(random);
      const bool is_final = response.ok() || !gcp::IsTransient(response.status().code());
      if (is_final || env::After(timers_.Now(), delay) >= end) return response;
      env::SleepFor(delay);
    }
  }

  const PubSubPlace place_;
  const int channels_;
  const Duration retry_max_;
  SystemTimers timers_;
  env::Mutex mutex_;
  std::unique_ptr<Connection> connection_ ABSL_GUARDED_BY(mutex_);  // never replaced
};

}  // namespace

std::shared_ptr<Broker> PubSub(const PubSubOptions& options) {
  return std::make_shared<PubSubBroker>(options);
}

}  // namespace sluice::consumer
