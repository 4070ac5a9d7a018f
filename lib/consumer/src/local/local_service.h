// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messaging service of a LocalBroker: the server's state machine with its checks and
// conversions of requests, in memory, at a time that the caller sets.
//
// Threading: requires the caller's lock. Ownership: a Puller outlives its pulls, or cancels them.
// Failure: the statuses of the server.

#include <google/pubsub/v1/pubsub.pb.h>
#include <google/pubsub/v1/schema.pb.h>

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/messages/machine.h"
#include "core/messages/map_message_ledger.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

namespace pubsub = google::pubsub::v1;

/// Receives the response to a pull. May call the service.
class Puller {
 public:
  virtual ~Puller() = default;
  virtual void OnMessages(const core::PulledMessages& pulled) = 0;
  /// The subscription was deleted, or can no longer be pulled from.
  virtual void OnEnd(const Status& status) = 0;
};

class LocalService {
 public:
  explicit LocalService(Time now);

  [[nodiscard]] Time now() const { return now_; }
  /// When something is due without a call. Later than now().
  [[nodiscard]] Time next_deadline() const { return machine_.NextDeadline(); }
  /// Requires: not after next_deadline(), nor before now().
  void MoveTo(Time now);
  /// Does the work that is due. Call it after each call of the machine.
  void Settle();

  StatusOr<pubsub::Topic> GetTopic(const std::string& name);
  StatusOr<pubsub::Topic> CreateTopic(const pubsub::Topic& topic);
  StatusOr<pubsub::Subscription> GetSubscription(const std::string& name);
  StatusOr<pubsub::Subscription> CreateSubscription(const pubsub::Subscription& subscription);
  StatusOr<pubsub::Subscription> UpdateSubscription(
      const pubsub::UpdateSubscriptionRequest& request);
  Status DeleteSubscription(const std::string& name);
  StatusOr<pubsub::Schema> GetSchema(const std::string& name);
  StatusOr<pubsub::Schema> CreateSchema(pubsub::Schema schema);
  StatusOr<pubsub::PublishResponse> Publish(const pubsub::PublishRequest& request);

  /// All messages that the topic ever had. Errors: NOT_FOUND.
  StatusOr<std::vector<pubsub::PubsubMessage>> Published(const std::string& topic) const;

  /// Waits for messages, without a limit.
  StatusOr<core::ReceiverId> Pull(const SubscriptionName& name, std::size_t messages_max,
                                  Puller* puller);
  /// As Pull, but `puller` gets messages until the stream is cancelled. Settle() must follow.
  StatusOr<core::StreamOpened> OpenStream(const SubscriptionName& name,
                                          const core::StreamRequest& request, Puller* puller);
  /// Also for streams.
  void CancelPull(core::ReceiverId pull);
  /// For leases. Settle() must follow.
  core::MessageMachine& machine() { return machine_; }

 private:
  /// Keeps all messages, even those that no subscription needs.
  class Ledger : public core::MapMessageLedger {
   public:
    void Append(core::Incarnation topic, const core::MessageBatch& batch) override;
    std::map<core::Incarnation, std::vector<core::MessageBatch>> published;
  };

  /// Carries out the machine's effects. Returns false if there were none.
  bool RunEffects();
  /// `status`, or NOT_FOUND if there is no such topic: the server reports this first.
  [[nodiscard]] Status UnlessMissing(const TopicName& topic, Status status) const;

  Time now_;
  Ledger ledger_;
  core::MessageEffects effects_;
  core::MessageMachine machine_;
  std::map<core::ReceiverId, Puller*> pulls_;
  std::set<core::ReceiverId> streams_;  // among the pulls
};

}  // namespace sluice::consumer
