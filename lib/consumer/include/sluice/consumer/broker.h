// SPDX-License-Identifier: Apache-2.0
#pragma once

// The connection of consumers and publishers to a messaging service, with the types of its API.
// PubSub() in pubsub.h is Google Pub/Sub or Sluice, LocalBroker a service inside the process for
// tests. Another implementation should pass the checks of conformance.h.
//
// Names are fully qualified: projects/P/topics/T, projects/P/subscriptions/S.
//
// Threading: any thread. Calls that return a value block; callbacks run on a thread of the broker,
// must not block, and may call anything except Close.
// Ownership: the broker outlives its receivers.
// Failure: the status of the service. Before Connect, calls fail with FAILED_PRECONDITION.

#include <google/pubsub/v1/pubsub.pb.h>
#include <google/pubsub/v1/schema.pb.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "sluice/consumer/timers.h"
#include "sluice/gcp/delivery.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

namespace pubsub = google::pubsub::v1;
using gcp::Delivery;
using gcp::FlowLimit;
using gcp::LaterMessages;
using gcp::SubscriptionProperties;

struct ReceiverOptions {
  std::string subscription;
  /// Duration of a lease. The receiver extends it until the message is settled.
  Duration lease = absl::Seconds(60);
  /// The lease of a message that is held for longer is no longer extended.
  Duration held_max = absl::Hours(1);
  /// Limits on held messages, excluding those that were returned with a delay.
  std::int64_t messages_max = 1000;
  std::int64_t bytes_max = std::int64_t{100} << 20;
  /// Called when Take may have a message, and when `status` or `properties` changes.
  std::function<void()> on_change;
  std::function<void(std::string_view)> warn;
  /// The first limit below `messages_max`; see Receiver::SetFlow. Unset: there is none.
  std::optional<FlowLimit> flow = std::nullopt;
  /// Called when leases have expired; Receiver::Holds tells which.
  std::function<void()> on_expiry = {};
};

/// Receives the messages of one subscription.
class Receiver {
 public:
  /// Receives the result of a settlement, once. With exactly-once delivery, OK means that the
  /// service has confirmed it, and FAILED_PRECONDITION that the lease had expired: the message will
  /// be redelivered.
  using Settled = absl::AnyInvocable<void(Status)>;

  /// Closes without waiting.
  virtual ~Receiver() = default;

  /// Messages that have arrived, in their order; at most `count_max`.
  virtual std::vector<Delivery> Take(std::size_t count_max) = 0;
  /// A permanent error, such as a missing subscription. Nothing arrives after it.
  [[nodiscard]] virtual Status status() const = 0;
  /// Unset before the service's first response.
  [[nodiscard]] virtual std::optional<SubscriptionProperties> properties() const = 0;

  /// `settled` may be null.
  virtual void Acknowledge(std::uint64_t lease, Settled settled) = 0;
  /// Returns a message, which is redelivered after `delay`. Until then it does not count
  /// towards the limits.
  virtual void Return(std::uint64_t lease, Duration delay, Settled settled) = 0;

  /// Stops receiving and returns the messages that were not taken. Those that were taken can still
  /// be settled.
  virtual void Stop() = 0;
  /// Stops, returns all messages that are not settled, and waits up to `limit` for pending
  /// settlements. Returns the number of those that got no response; they failed with UNAVAILABLE.
  virtual std::size_t Close(Duration limit) = 0;

  // A receiver works without the following, but its waiting messages may then lose attempts. A
  // consumer calls them with ReceiverOptions::flow and on_expiry set. None runs a callback itself.

  /// Changes the number of messages to hold.
  virtual void SetFlow(const FlowLimit& /*flow*/) {}
  /// Whether the message can be settled, and its lease is not known to have expired.
  [[nodiscard]] virtual bool Holds(std::uint64_t /*lease*/) { return true; }
  /// Called before a message is returned that its ordering key must wait for. The later messages of
  /// the key stay leased until then, but are no longer held, and no further ones arrive. False:
  /// this is not supported, and the caller returns the later messages.
  [[nodiscard]] virtual bool SuspendKey(std::uint64_t /*lease*/, LaterMessages /*later*/) {
    return false;
  }
  /// Requests no more messages. Those in flight still arrive. False: this is not
  /// supported, and the caller calls Stop.
  [[nodiscard]] virtual bool Drain() { return false; }
  /// Whether the last message after Drain has been taken. `on_change` announces it.
  [[nodiscard]] virtual bool is_drained() const { return true; }
  /// How long the current stream has been open; zero without one. Infinite for a receiver that
  /// needs no connection.
  [[nodiscard]] virtual Duration StreamAge() const { return absl::InfiniteDuration(); }
  /// Keeps a message leased until Unpark, without counting it towards the limits. If it is returned
  /// meanwhile, its redelivery waits for both its delay and Unpark. False: the message is not held,
  /// or this is not supported, and retries that wait during a pause then block other messages. A
  /// receiver that supports it must support SuspendKey, too.
  [[nodiscard]] virtual bool Park(std::uint64_t /*lease*/) { return false; }
  /// No effect on a message that is not parked.
  virtual void Unpark(std::uint64_t /*lease*/) {}
};

class Broker {
 public:
  using Published = absl::AnyInvocable<void(StatusOr<pubsub::PublishResponse>)>;

  virtual ~Broker() = default;

  /// The project of names that are not full. May be empty.
  [[nodiscard]] virtual const std::string& project() const = 0;
  /// Whether the service is Google's, whose publish limits are stricter than Sluice's.
  [[nodiscard]] virtual bool is_google() const { return false; }
  /// Prepares connections and credentials. Later calls do nothing.
  virtual Status Connect() = 0;

  virtual StatusOr<pubsub::Topic> GetTopic(const std::string& name) = 0;
  virtual StatusOr<pubsub::Topic> CreateTopic(const pubsub::Topic& topic) = 0;
  virtual StatusOr<pubsub::Subscription> GetSubscription(const std::string& name) = 0;
  virtual StatusOr<pubsub::Subscription> CreateSubscription(
      const pubsub::Subscription& subscription) = 0;
  virtual StatusOr<pubsub::Subscription> UpdateSubscription(
      const pubsub::UpdateSubscriptionRequest& request) = 0;
  /// Without this call, a consumer assumes that its dead letter topic has a subscription.
  virtual StatusOr<bool> HasSubscription(const std::string& /*topic*/) {
    return absl::UnimplementedError("this broker cannot list subscriptions");
  }
  /// `name` may end with @REVISION.
  virtual StatusOr<pubsub::Schema> GetSchema(const std::string& name) = 0;

  /// Sends the request once; `published` gets the result, once. The request need not outlive the
  /// call.
  virtual void Publish(const pubsub::PublishRequest& request, Duration timeout,
                       Published published) = 0;
  /// Never fails: errors are in Receiver::status.
  virtual std::unique_ptr<Receiver> Receive(ReceiverOptions options) = 0;

  [[nodiscard]] virtual Timers& timers() = 0;
};

/// The full name of a topic: a short id is placed into the broker's project. Errors:
/// INVALID_ARGUMENT for an empty or invalid name, and for a short one without a project.
StatusOr<std::string> FullTopicName(const Broker& broker, std::string_view text);
StatusOr<std::string> FullSubscriptionName(const Broker& broker, std::string_view text);

}  // namespace sluice::consumer
