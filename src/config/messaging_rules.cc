// SPDX-License-Identifier: Apache-2.0
#include "config/messaging_rules.h"

#include <string>

#include "api/pubsub/subscription_codec.h"
#include "api/pubsub/topic_codec.h"

namespace sluice::config {

Status CheckMessaging(const MessagingDeclarations& declared, api::PubsubOptions options,
                      const Compatibility& compatibility) {
  options.compatibility = compatibility;
  std::string errors;
  const auto note = [&errors](const auto& name, const Status& status) {
    if (status.ok()) return;
    errors += fmt::format("{}{}: {}", errors.empty() ? "" : "\n", name.ToString(), Message(status));
  };
  // Each is decoded again as a request to create it.
  for (const TopicDeclaration& each : declared.topics) {
    core::Topic topic;
    topic.config = each.config;
    google::pubsub::v1::Topic request;
    api::EncodeTopic(topic, &request);
    note(each.name, api::DecodeTopic(request, options).status());
  }
  for (const SubscriptionDeclaration& each : declared.subscriptions) {
    core::Subscription subscription;
    subscription.config = each.config;
    google::pubsub::v1::Subscription request;
    api::EncodeSubscription(subscription, &request);
    note(each.name, api::DecodeSubscription(request, options).status());
  }
  return errors.empty() ? Status() : InvalidArgument("{}", errors);
}

}  // namespace sluice::config
