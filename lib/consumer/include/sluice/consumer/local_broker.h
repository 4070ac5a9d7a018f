// SPDX-License-Identifier: Apache-2.0
#pragma once

// A messaging service that runs inside the process, for testing consumers. It uses the Sluice
// server's own messaging logic, but keeps everything in memory and lets the test control the time.
// You test the same consumer that runs in production, and only give it a different broker:
//
//   auto broker = std::make_shared<LocalBroker>();
//   Consumer consumer(broker);
//   RegisterHandlers(consumer);
//   ... create the resources, start the consumer, publish ...
//   broker->WaitUntilIdle();
//   EXPECT_EQ(broker->Deliveries("orders-worker").size(), 1);
//
// Time is simulated. Leases, delays, backoffs and timeouts expire when the test calls Advance. Only
// timers of consumers and publishers that are due within 100 ms fire on their own
// (LocalBrokerOptions::short_wait changes this limit).
//
// Unlike the server, the broker keeps all messages in memory until it is destroyed, and it sends no
// requests to push endpoints.
//
// Threading: any thread may call the broker. Callbacks and timers run on a single thread of the
// broker, never inside the call that caused them. They must not call Advance, WaitUntilIdle or
// Receiver::Close.
// Failure: calls return the status that a service would respond with (see broker.h). Unlike with
// other brokers, they work without Connect.

#include <google/pubsub/v1/pubsub.pb.h>
#include <google/pubsub/v1/schema.pb.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/consumer/broker.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

struct LocalBrokerOptions {
  /// The project to which short names, such as "orders", belong.
  std::string project = "local";
  /// The longest delay for which a timer fires on its own. Such a timer waits in real time, and
  /// then moves the broker's time forward by the same amount. This lets a publisher batch its
  /// messages as it does in production, without a call to Advance.
  Duration short_wait = absl::Milliseconds(100);
};

/// One delivery of a message to a consumer, and what the consumer did with it.
struct LocalDelivery {
  enum class State : std::uint8_t {
    /// The consumer has neither acknowledged the message nor returned it for redelivery yet.
    kHeld,
    /// The consumer acknowledged the message. It also does so for a message that it drops or
    /// publishes as a dead letter.
    kAcknowledged,
    /// The consumer returned the message, to be redelivered after `delay`.
    kReturned,
    /// The consumer acknowledged or returned the message after its lease had ended.
    kExpired,
  };
  State state = State::kHeld;
  Duration delay = absl::ZeroDuration();
  int attempt = 0;  // starts at 1; 0 if the subscription does not count attempts
  pubsub::PubsubMessage message;
};

class LocalBroker final : public Broker {
 public:
  explicit LocalBroker(LocalBrokerOptions options = {});
  /// Runs the callbacks that are due, and discards the timers that have not fired.
  ~LocalBroker() override;

  [[nodiscard]] const std::string& project() const override;
  Status Connect() override;
  StatusOr<pubsub::Topic> GetTopic(const std::string& name) override;
  StatusOr<pubsub::Topic> CreateTopic(const pubsub::Topic& topic) override;
  StatusOr<pubsub::Subscription> GetSubscription(const std::string& name) override;
  StatusOr<pubsub::Subscription> CreateSubscription(
      const pubsub::Subscription& subscription) override;
  StatusOr<pubsub::Subscription> UpdateSubscription(
      const pubsub::UpdateSubscriptionRequest& request) override;
  StatusOr<pubsub::Schema> GetSchema(const std::string& name) override;
  /// Publishes the messages before it returns, so `timeout` has no effect.
  void Publish(const pubsub::PublishRequest& request, Duration timeout,
               Published published) override;
  std::unique_ptr<Receiver> Receive(ReceiverOptions options) override;
  [[nodiscard]] Timers& timers() override;
  [[nodiscard]] bool CanCallerWait() override;

  // --- Functions for tests. Names may be bare ids such as "orders", except in CreateSchema. ---

  /// Creates a subscription. Also creates the topic if it does not exist.
  Status Subscribe(std::string_view subscription, std::string_view topic);
  Status DeleteSubscription(std::string_view subscription);
  /// Creates a schema. `schema` must have its full name, its type and its definition.
  StatusOr<pubsub::Schema> CreateSchema(const pubsub::Schema& schema);

  /// Advances the simulated time by `span`. Events happen in order, and the callbacks of each event
  /// finish before the time advances further. Handlers may still be running when Advance returns.
  void Advance(Duration span);
  /// Waits until no handler is running and no message is on its way to a handler. Nothing more can
  /// then happen until the test makes another call or advances the time. A coroutine that is
  /// waiting for another service does not count as running.
  /// Errors: DEADLINE_EXCEEDED after `limit` of real time. The error says what is still in
  /// progress.
  Status WaitUntilIdle(Duration limit = absl::Seconds(10));

  /// Returns all messages that were published to a topic, in order, including messages that arrived
  /// as dead letters. The result is empty if the topic does not exist.
  [[nodiscard]] std::vector<pubsub::PubsubMessage> Messages(std::string_view topic) const;
  /// Returns the deliveries from a subscription, in the order in which consumers received them.
  [[nodiscard]] std::vector<LocalDelivery> Deliveries(std::string_view subscription) const;

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace sluice::consumer
