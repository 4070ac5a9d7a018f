// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface through which consumers and publishers talk to a messaging service. Most programs
// only create a broker and pass it on: PubSub() in pubsub.h returns one for Google Pub/Sub or
// Sluice, and LocalBroker in local_broker.h runs a service inside the process for tests. If you
// implement a broker yourself, it should pass the checks in conformance.h.
//
// A received message comes with a lease, which is the exclusive, expiring right to process it. To
// settle a message means to acknowledge it or to return it to the service for redelivery (a nack).
// A message is held from its arrival until it is settled.
//
// A broker takes only full names, such as projects/P/topics/T and projects/P/subscriptions/S.
//
// Threading: any thread may call a broker or a receiver. Calls that return the service's response
// block. Callbacks run on a thread of the broker and must not block. They may call anything except
// Receiver::Close.
// Ownership: the broker must outlive its receivers.
// Failure: calls return the status that the service responded with. Before Connect, they fail with
// FAILED_PRECONDITION.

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
  /// The duration of a lease. The receiver keeps extending the lease until the message is settled.
  Duration lease = absl::Seconds(60);
  /// The longest time to hold a message. After this time, its lease is no longer extended.
  Duration held_max = absl::Hours(1);
  /// The limits on the number and total size of held messages. Messages that were returned with a
  /// delay do not count.
  std::int64_t messages_max = 1000;
  std::int64_t bytes_max = std::int64_t{100} << 20;
  /// Called when Receiver::Take may have a message, and when Receiver::status or
  /// Receiver::properties changes.
  std::function<void()> on_change;
  std::function<void(std::string_view)> warn;
  /// The initial flow limit, an adjustable limit on held messages that is lower than
  /// `messages_max`. Receiver::SetFlow changes it later. If it is unset, there is no such limit.
  std::optional<FlowLimit> flow = std::nullopt;
  /// Called when leases have expired. Use Receiver::Holds to find out which messages are affected.
  std::function<void()> on_expiry = {};
};

/// Receives the messages of one subscription. The `lease` parameters identify a message by its
/// Delivery::lease.
class Receiver {
 public:
  /// A callback that is called once with the result of Acknowledge or Return. With exactly-once
  /// delivery, OK means that the service has confirmed the settlement. FAILED_PRECONDITION means
  /// that the lease had expired, so the message will be redelivered.
  using Settled = absl::AnyInvocable<void(Status)>;

  /// Closes the receiver without waiting for pending settlements.
  virtual ~Receiver() = default;

  /// Hands out up to `count_max` of the messages that have arrived, in the order of their arrival.
  virtual std::vector<Delivery> Take(std::size_t count_max) = 0;
  /// Returns OK, or the permanent error that ended receiving, such as a missing subscription. No
  /// messages arrive after such an error.
  [[nodiscard]] virtual Status status() const = 0;
  /// Returns the subscription's properties, or nullopt until the service has first responded.
  [[nodiscard]] virtual std::optional<SubscriptionProperties> properties() const = 0;

  /// Tells the service that the message has been processed. `settled` may be null.
  virtual void Acknowledge(std::uint64_t lease, Settled settled) = 0;
  /// Gives a message back to the service, which redelivers it after `delay`. While the message
  /// waits, it does not count towards the receiver's limits.
  virtual void Return(std::uint64_t lease, Duration delay, Settled settled) = 0;

  /// Stops receiving, and gives back the messages that Take has not handed out. Messages that were
  /// handed out can still be settled.
  virtual void Stop() = 0;
  /// Stops receiving, gives back all unsettled messages, and waits up to `limit` for the service to
  /// respond to pending settlements. Settlements that get no response fail with UNAVAILABLE, and
  /// the result is their number.
  virtual std::size_t Close(Duration limit) = 0;

  // The functions below are optional. A receiver works without overriding them, but a message that
  // waits for a handler may then be redelivered, which uses up one of its attempts. They may assume
  // that ReceiverOptions::flow and ReceiverOptions::on_expiry are set. None of these functions may
  // run a callback directly.

  /// Changes how many messages the receiver should hold.
  virtual void SetFlow(const FlowLimit& /*flow*/) {}
  /// Returns whether the message can still be settled and its lease is not known to have expired.
  [[nodiscard]] virtual bool Holds(std::uint64_t /*lease*/) { return true; }
  /// Preserves the order of an ordering key when one of its messages is about to be given back with
  /// Return. Until that message is given back, the later messages stay leased but no longer count
  /// as held, and no further messages of the key arrive. Returns false if the receiver does not
  /// support this, in which case the caller gives back the later messages itself.
  [[nodiscard]] virtual bool SuspendKey(std::uint64_t /*lease*/, LaterMessages /*later*/) {
    return false;
  }
  /// Stops requesting messages. Messages that are already in flight still arrive. Returns false if
  /// the receiver does not support this, in which case the caller calls Stop.
  [[nodiscard]] virtual bool Drain() { return false; }
  /// Returns whether Take has handed out the last message after Drain. ReceiverOptions::on_change
  /// is called when this becomes true.
  [[nodiscard]] virtual bool is_drained() const { return true; }
  /// Returns how long the current stream to the service has been open, or zero if no stream is
  /// open. A receiver that needs no connection returns an infinite duration.
  [[nodiscard]] virtual Duration StreamAge() const { return absl::InfiniteDuration(); }
  /// Sets a message aside until Unpark: it stays leased, but does not count towards the limits. A
  /// consumer uses this to hold back retries during an outage. If a parked message is given back
  /// with Return, its redelivery waits for both its delay and Unpark.
  ///
  /// Returns false if the message is not held or the receiver does not support parking. Without
  /// parking, held-back retries count towards the limits, and so keep other messages from arriving.
  /// A receiver that supports parking must also support SuspendKey.
  [[nodiscard]] virtual bool Park(std::uint64_t /*lease*/) { return false; }
  /// Ends the parking of a message. It has no effect on a message that is not parked.
  virtual void Unpark(std::uint64_t /*lease*/) {}
};

class Broker {
 public:
  using Published = absl::AnyInvocable<void(StatusOr<pubsub::PublishResponse>)>;

  virtual ~Broker() = default;

  /// Returns the project to which short names, such as "orders", belong. It may be empty.
  [[nodiscard]] virtual const std::string& project() const = 0;
  /// Returns whether the service is Google's, whose publish limits are stricter than Sluice's.
  [[nodiscard]] virtual bool is_google() const { return false; }
  /// Prepares connections and credentials. Once it has succeeded, further calls do nothing.
  virtual Status Connect() = 0;

  virtual StatusOr<pubsub::Topic> GetTopic(const std::string& name) = 0;
  virtual StatusOr<pubsub::Topic> CreateTopic(const pubsub::Topic& topic) = 0;
  virtual StatusOr<pubsub::Subscription> GetSubscription(const std::string& name) = 0;
  virtual StatusOr<pubsub::Subscription> CreateSubscription(
      const pubsub::Subscription& subscription) = 0;
  virtual StatusOr<pubsub::Subscription> UpdateSubscription(
      const pubsub::UpdateSubscriptionRequest& request) = 0;
  /// Returns whether the topic has any subscription. If a broker does not implement this, a
  /// consumer assumes that its dead letter topic has a subscription.
  virtual StatusOr<bool> HasSubscription(const std::string& /*topic*/) {
    return absl::UnimplementedError("this broker cannot list subscriptions");
  }
  /// Returns a schema. To get a particular revision, end `name` with @REVISION.
  virtual StatusOr<pubsub::Schema> GetSchema(const std::string& name) = 0;

  /// Sends the request without retrying it, and calls `published` once with the result. The request
  /// need not outlive the call.
  virtual void Publish(const pubsub::PublishRequest& request, Duration timeout,
                       Published published) = 0;
  /// Starts receiving from a subscription. The call itself never fails; Receiver::status reports
  /// any error.
  virtual std::unique_ptr<Receiver> Receive(ReceiverOptions options) = 0;

  [[nodiscard]] virtual Timers& timers() = 0;
  /// Returns whether callbacks and timers go on while the calling thread blocks, which they do not
  /// on the broker's own threads. A Publisher's destructor waits for its messages only if they do.
  [[nodiscard]] virtual bool CanCallerWait() { return false; }
};

/// These functions return the full name of a topic or subscription. `text` is either a full name or
/// a short name, which is placed in the broker's project.
/// Errors: INVALID_ARGUMENT if the name is empty or invalid, or if it is short and the broker has
/// no project.
StatusOr<std::string> FullTopicName(const Broker& broker, std::string_view text);
StatusOr<std::string> FullSubscriptionName(const Broker& broker, std::string_view text);

}  // namespace sluice::consumer
