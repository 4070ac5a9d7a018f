// SPDX-License-Identifier: Apache-2.0
#include "local/local_service.h"

#include <utility>
#include <variant>

#include "api/pubsub/fields.h"
#include "api/pubsub/message_codec.h"
#include "api/pubsub/schema_cache.h"
#include "api/pubsub/schema_codec.h"
#include "api/pubsub/subscription_codec.h"
#include "api/pubsub/topic_codec.h"
#include "base/text.h"
#include "core/messages/missing.h"

namespace sluice::consumer {
namespace {

using api::ReadName;

pubsub::Topic Encode(const core::Topic& topic) {
  pubsub::Topic out;
  api::EncodeTopic(topic, &out);
  return out;
}

pubsub::Subscription Encode(const core::Subscription& subscription) {
  pubsub::Subscription out;
  api::EncodeSubscription(subscription, &out);
  return out;
}

template <typename T>
auto EncodeOr(StatusOr<T> resource) -> StatusOr<decltype(Encode(*resource))> {
  if (!resource.ok()) return resource.status();
  return Encode(*resource);
}

// A server does not even parse such a message.
Status CheckText(const pubsub::PublishRequest& request) {
  for (const pubsub::PubsubMessage& message : request.messages()) {
    if (!IsUtf8(message.ordering_key())) return InvalidArgument("an ordering key is not UTF-8");
    for (const auto& [key, value] : message.attributes()) {
      if (!IsUtf8(key) || !IsUtf8(value)) return InvalidArgument("an attribute is not UTF-8");
    }
  }
  return absl::OkStatus();
}

}  // namespace

void LocalService::Ledger::Append(core::Incarnation topic, const core::MessageBatch& batch) {
  published[topic].push_back(batch);
  MapMessageLedger::Append(topic, batch);
}

// A topic without retention would not even store the messages that no subscription needs.
LocalService::LocalService(Time now)
    : now_(now),
      machine_(
          {.topic_retention_default = absl::Hours(24 * 31), .is_one_at_a_time = &api::IsOneAtATime},
          ledger_, effects_) {
  machine_.RestoreCounters(1, 1);
  machine_.Start(now);
  machine_.HoldPushes();  // there is no connection to an endpoint
}

void LocalService::MoveTo(Time now) {
  now_ = now;
  Settle();
}

void LocalService::Settle() {
  do {
    machine_.Advance(now_);
  } while (RunEffects());
}

bool LocalService::RunEffects() {
  const core::MessageEffects effects = std::exchange(effects_, {});
  for (const core::LoadMessages& load : effects.loads) {
    ledger_.Load(load);
    machine_.MessagesLoaded(load, now_);
  }
  for (const core::FindByTime& query : effects.time_queries) {
    machine_.TimeFound(query, ledger_.FirstSince(query), now_);
  }
  for (const core::DeliverMessages& delivery : effects.deliveries) {
    const auto pull = pulls_.find(delivery.receiver);
    if (pull == pulls_.end()) continue;
    Puller* const puller = pull->second;
    if (!streams_.contains(delivery.receiver)) pulls_.erase(pull);
    puller->OnMessages(delivery.messages);
  }
  for (const core::EndReceiver& end : effects.ends) {
    streams_.erase(end.receiver);
    const auto pull = pulls_.extract(end.receiver);
    if (pull) pull.mapped()->OnEnd(end.status);
  }
  return !effects.loads.empty() || !effects.time_queries.empty() || !effects.deliveries.empty() ||
         !effects.ends.empty();
}

Status LocalService::UnlessMissing(const TopicName& topic, Status status) const {
  if (status.ok()) return status;
  const auto found = machine_.GetTopic(topic);
  return found.ok() ? status : found.status();
}

// --- Resources ---

StatusOr<pubsub::Topic> LocalService::GetTopic(const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const auto topic, ReadName<TopicName>(name, "topic"));
  return EncodeOr(machine_.GetTopic(topic));
}

StatusOr<pubsub::Topic> LocalService::CreateTopic(const pubsub::Topic& topic) {
  SLUICE_ASSIGN_OR_RETURN(const auto name, ReadName<TopicName>(topic.name(), "name"));
  SLUICE_ASSIGN_OR_RETURN(core::TopicConfig config, api::DecodeTopic(topic));
  auto created = EncodeOr(machine_.CreateTopic(name, std::move(config)));
  Settle();
  return created;
}

StatusOr<pubsub::Subscription> LocalService::GetSubscription(const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const auto subscription,
                          ReadName<SubscriptionName>(name, "subscription"));
  return EncodeOr(machine_.GetSubscription(subscription));
}

StatusOr<pubsub::Subscription> LocalService::CreateSubscription(
    const pubsub::Subscription& subscription) {
  if (subscription.topic() == kDeletedTopic) return core::Missing(subscription.topic());
  SLUICE_ASSIGN_OR_RETURN(const auto topic, ReadName<TopicName>(subscription.topic(), "topic"));
  SLUICE_ASSIGN_OR_RETURN(const auto name, ReadName<SubscriptionName>(subscription.name(), "name"));
  StatusOr<core::SubscriptionConfig> config = api::DecodeSubscription(subscription);
  SLUICE_RETURN_IF_ERROR(UnlessMissing(topic, config.status()));
  auto created = EncodeOr(machine_.CreateSubscription(name, topic, *std::move(config), now_));
  Settle();
  return created;
}

StatusOr<pubsub::Subscription> LocalService::UpdateSubscription(
    const pubsub::UpdateSubscriptionRequest& request) {
  SLUICE_ASSIGN_OR_RETURN(const auto name, ReadName<SubscriptionName>(request.subscription().name(),
                                                                      "subscription.name"));
  auto updated =
      EncodeOr(machine_.UpdateSubscription(name, api::DecodeSubscriptionUpdate(request), now_));
  Settle();
  return updated;
}

Status LocalService::DeleteSubscription(const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const auto subscription,
                          ReadName<SubscriptionName>(name, "subscription"));
  Status deleted = machine_.DeleteSubscription(subscription);
  Settle();
  return deleted;
}

StatusOr<pubsub::Schema> LocalService::GetSchema(const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const auto wanted, api::ReadRevisionName(name, "name"));
  SLUICE_ASSIGN_OR_RETURN(const core::Schema schema, machine_.GetSchema(wanted.schema));
  SLUICE_ASSIGN_OR_RETURN(const core::SchemaRevision* revision,
                          core::FindRevision(schema, wanted.revision));
  pubsub::Schema out;
  api::EncodeRevision(schema, *revision, true, &out);
  return out;
}

StatusOr<pubsub::Schema> LocalService::CreateSchema(pubsub::Schema schema) {
  SLUICE_ASSIGN_OR_RETURN(const auto name, ReadName<SchemaName>(schema.name(), "name"));
  SLUICE_ASSIGN_OR_RETURN(core::SchemaDraft draft, api::DecodeSchemaDraft(schema, "schema"));
  SLUICE_ASSIGN_OR_RETURN(const core::Schema created,
                          machine_.CreateSchema(name, std::move(draft), now_));
  Settle();
  pubsub::Schema out;
  api::EncodeRevision(created, created.latest(), true, &out);
  return out;
}

// --- Messages ---

StatusOr<pubsub::PublishResponse> LocalService::Publish(const pubsub::PublishRequest& request) {
  SLUICE_ASSIGN_OR_RETURN(const auto topic, ReadName<TopicName>(request.topic(), "topic"));
  SLUICE_RETURN_IF_ERROR(CheckText(request));
  SLUICE_RETURN_IF_ERROR(UnlessMissing(topic, api::CheckMessages(request.messages())));
  SLUICE_ASSIGN_OR_RETURN(
      auto result,
      machine_.Publish(topic, api::StoredMessages(request.messages(), {}, {}), {}, now_));
  if (const auto* needs = std::get_if<core::SchemaCheckNeeded>(&result)) {
    SLUICE_ASSIGN_OR_RETURN(const auto accepted, api::ParseTopicSchemas(*needs));
    SLUICE_ASSIGN_OR_RETURN(const auto revisions,
                            api::ValidateMessages(*accepted, request.messages()));
    SLUICE_ASSIGN_OR_RETURN(
        result,
        machine_.Publish(topic, api::StoredMessages(request.messages(), accepted->stamp, revisions),
                         accepted->stamp, now_));
  }
  Settle();
  const auto& published = std::get<core::Published>(result);
  pubsub::PublishResponse response;
  for (std::size_t i = 0; i < published.count; ++i) {
    response.add_message_ids(api::MessageId(published.first_id + i));
  }
  return response;
}

StatusOr<std::vector<pubsub::PubsubMessage>> LocalService::Published(
    const std::string& topic) const {
  SLUICE_ASSIGN_OR_RETURN(const auto name, ReadName<TopicName>(topic, "topic"));
  SLUICE_ASSIGN_OR_RETURN(const core::Topic found, machine_.GetTopic(name));
  std::vector<pubsub::PubsubMessage> messages;
  const auto log = ledger_.published.find(found.incarnation);
  if (log == ledger_.published.end()) return messages;
  for (const core::MessageBatch& batch : log->second) {
    for (core::MessageSequence at = batch.first; at <= batch.last(); ++at) {
      api::EncodeMessage({.batch = batch, .token = {.sequence = at, .generation = 0}, .id = at},
                         &messages.emplace_back());
    }
  }
  return messages;
}

StatusOr<core::ReceiverId> LocalService::Pull(const SubscriptionName& name,
                                              std::size_t messages_max, Puller* puller) {
  SLUICE_ASSIGN_OR_RETURN(const core::ReceiverId pull,
                          machine_.Pull(name, messages_max, absl::InfiniteDuration(), now_));
  pulls_[pull] = puller;
  return pull;
}

StatusOr<core::StreamOpened> LocalService::OpenStream(const SubscriptionName& name,
                                                      const core::StreamRequest& request,
                                                      Puller* puller) {
  SLUICE_ASSIGN_OR_RETURN(core::StreamOpened opened, machine_.OpenStream(name, request, now_));
  pulls_[opened.stream] = puller;
  streams_.insert(opened.stream);
  return opened;
}

void LocalService::CancelPull(core::ReceiverId pull) {
  streams_.erase(pull);
  pulls_.erase(pull);
  machine_.CloseStream(pull);
}

}  // namespace sluice::consumer
