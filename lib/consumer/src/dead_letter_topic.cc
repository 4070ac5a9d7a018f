// SPDX-License-Identifier: Apache-2.0
#include "dead_letter_topic.h"

#include <fmt/format.h>

#include "base/message_names.h"

namespace sluice::consumer {
namespace {

StatusOr<bool> KeepsMessages(Broker& broker, const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const bool has_subscription, broker.HasSubscription(name));
  if (has_subscription) return true;
  SLUICE_ASSIGN_OR_RETURN(const pubsub::Topic topic, broker.GetTopic(name));
  return topic.has_message_retention_duration();
}

}  // namespace

Status SubscribeToDeadLetters(Broker& broker, const std::string& topic, const LogFunction& log) {
  SLUICE_ASSIGN_OR_RETURN(const TopicName name, TopicName::Parse(topic));
  pubsub::Subscription wanted;
  wanted.set_name(fmt::format("projects/{}/subscriptions/{}-sub", name.project, name.id));
  wanted.set_topic(topic);
  wanted.mutable_expiration_policy();  // never expires; by default, an idle subscription is deleted
  const Status status = broker.CreateSubscription(wanted).status();
  if (status.ok() && log) {
    log(fmt::format("created {}, which keeps the dead letters", wanted.name()));
  }
  if (!absl::IsAlreadyExists(status)) {
    return WithPrefix(wanted.name(), status);
  }
  const StatusOr<pubsub::Subscription> found = broker.GetSubscription(wanted.name());
  if (!found.ok()) return WithPrefix(wanted.name(), found.status());
  if (found->topic() == topic) return absl::OkStatus();
  return FailedPrecondition(
      "{} cannot keep the dead letters of {}: it is a subscription of {}; choose another dead "
      "letter topic",
      wanted.name(), topic, found->topic());
}

Status KeepDeadLetters(Broker& broker, const std::string& topic, bool may_subscribe,
                       const LogFunction& log) {
  const StatusOr<bool> keeps = KeepsMessages(broker, topic);
  if (absl::IsUnimplemented(keeps.status()) || keeps.value_or(false)) return absl::OkStatus();
  if (absl::IsNotFound(keeps.status())) {
    return NotFound("the dead letter topic {} does not exist", topic);
  }
  if (!keeps.ok()) {
    return Unavailable("cannot check whether {} keeps dead letters: {}", topic,
                       sluice::Message(keeps.status()));
  }
  const Status subscribed = may_subscribe
                                ? SubscribeToDeadLetters(broker, topic, log)
                                : FailedPrecondition("this consumer creates no resources");
  if (subscribed.ok()) return absl::OkStatus();
  return FailedPrecondition(
      "{} would discard dead letters, because it has neither a subscription nor retention ({})",
      topic, sluice::Message(subscribed));
}

}  // namespace sluice::consumer
