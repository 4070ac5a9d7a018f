// SPDX-License-Identifier: Apache-2.0
#pragma once

// A messaging service inside the process, for tests of consumers. It is the state machine of the
// server, in memory, at a time that the test advances. The consumer under test is the one that runs
// in production, with another broker:
//
//   auto broker = std::make_shared<LocalBroker>();
//   Consumer consumer(broker);
//   RegisterHandlers(consumer);
//   ... create the resources, start the consumer, publish ...
//   broker->WaitUntilIdle();
//   EXPECT_EQ(broker->Deliveries("orders-worker").size(), 1);
//
// Time is simulated. Only short timers of clients fire on their own
// (LocalBrokerOptions::short_wait). Leases, delays, backoffs and timeouts expire when the test
// calls Advance.
//
// Differences from the server: all messages stay in memory until the broker is destroyed, and push
// endpoints get no requests.
//
// Threading: any thread. Callbacks and timers run on one thread of the broker, never inside a call.
// Advance, WaitUntilIdle and Receiver::Close must not be called there.
// Failure: as for Broker, but it needs no Connect.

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
  /// The project of short names.
  std::string project = "local";
  /// Timers of clients that are set this far ahead run after the same real time, and the broker's
  /// time moves with them: a publisher batches its messages as it does in production.
  Duration short_wait = absl::Milliseconds(100);
};

/// A message that a consumer has received.
struct LocalDelivery {
  enum class State : std::uint8_t {
    kHeld,          // not settled yet
    kAcknowledged,  //
    kReturned,      // to be redelivered after `delay`
    kExpired,       // settled after its lease had ended
  };
  State state = State::kHeld;
  Duration delay = absl::ZeroDuration();
  int attempt = 0;  // 0: the subscription does not count attempts
  pubsub::PubsubMessage message;
};

class LocalBroker final : public Broker {
 public:
  explicit LocalBroker(LocalBrokerOptions options = {});
  /// Runs the callbacks that are due, and drops the timers.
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
  /// Publishes before it returns; `timeout` has no effect.
  void Publish(const pubsub::PublishRequest& request, Duration timeout,
               Published published) override;
  std::unique_ptr<Receiver> Receive(ReceiverOptions options) override;
  [[nodiscard]] Timers& timers() override;

  // --- For tests. A name may be short. ---

  /// Creates a subscription, and its topic if it is missing.
  Status Subscribe(std::string_view subscription, std::string_view topic);
  Status DeleteSubscription(std::string_view subscription);
  /// `schema` has the full name, the type and the definition.
  StatusOr<pubsub::Schema> CreateSchema(const pubsub::Schema& schema);

  /// Advances the time. Events happen in order, and their callbacks finish before the time advances
  /// further; handlers may still be running.
  void Advance(Duration span);
  /// Returns when nothing more can happen without a call, or before the time moves: no handler is
  /// running, and no message is in flight to one. A coroutine that waits for another service is
  /// not running. Errors: DEADLINE_EXCEEDED after `limit` of real time says what is left.
  Status WaitUntilIdle(Duration limit = absl::Seconds(10));

  /// All messages of a topic, including dead letters, in order. Empty if there is no such topic.
  [[nodiscard]] std::vector<pubsub::PubsubMessage> Messages(std::string_view topic) const;
  /// What consumers have received from a subscription, in this order.
  [[nodiscard]] std::vector<LocalDelivery> Deliveries(std::string_view subscription) const;

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace sluice::consumer
