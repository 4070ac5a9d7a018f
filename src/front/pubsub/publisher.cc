// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/publisher.h"

#include <utility>

#include "api/pubsub/message_codec.h"
#include "api/pubsub/strict_rules.h"
#include "api/pubsub/topic_codec.h"
#include "front/pubsub/methods.h"

namespace sluice::front {
namespace {

// The number of tries if the schema changes during a publish.
constexpr int kSchemaTriesMax = 5;
constexpr std::size_t kCheckedHereBytesMax = std::size_t{64} << 10;

auto EncodeTopicTo(pubsub::Topic& response) {
  return [&response](const core::Topic& topic) { api::EncodeTopic(topic, &response); };
}

}  // namespace

void PublisherService::CreateTopic(pubsub::Topic& request, pubsub::Topic& response, Call& call) {
  const auto decode = [this, &request]() -> StatusOr<engine::CreateTopic> {
    SLUICE_ASSIGN_OR_RETURN(TopicName name, api::ReadName<TopicName>(request.name(), "name"));
    SLUICE_ASSIGN_OR_RETURN(core::TopicConfig config, api::DecodeTopic(request, parts_.options));
    return engine::CreateTopic{std::move(name), std::move(config)};
  };
  Serve<core::Topic>(method::kCreateTopic, {api::kTopicType, request.name()}, call, decode,
                     EncodeTopicTo(response));
}

void PublisherService::UpdateTopic(pubsub::UpdateTopicRequest& request, pubsub::Topic& response,
                                   Call& call) {
  const auto decode = [this, &request]() -> StatusOr<engine::UpdateTopic> {
    SLUICE_ASSIGN_OR_RETURN(TopicName name,
                            api::ReadName<TopicName>(request.topic().name(), "topic.name"));
    return engine::UpdateTopic{std::move(name), api::DecodeTopicUpdate(request, parts_.options)};
  };
  Serve<core::Topic>(method::kUpdateTopic, {api::kTopicType, request.topic().name()}, call, decode,
                     EncodeTopicTo(response));
}

void PublisherService::GetTopic(pubsub::GetTopicRequest& request, pubsub::Topic& response,
                                Call& call) {
  Serve<core::Topic>(
      method::kGetTopic, {api::kTopicType, request.topic()}, call,
      [&request] { return DecodeName<engine::GetTopic>(request.topic(), "topic"); },
      EncodeTopicTo(response));
}

void PublisherService::ListTopics(pubsub::ListTopicsRequest& request,
                                  pubsub::ListTopicsResponse& response, Call& call) {
  ServeList<engine::ListTopics, core::Topic>(
      method::kListTopics, {api::kProjectType, request.project()}, request, response, call,
      [&request] { return api::ReadProject(request.project(), "project"); },
      [&response](const core::Topic& topic) { api::EncodeTopic(topic, response.add_topics()); });
}

void PublisherService::ListTopicSubscriptions(pubsub::ListTopicSubscriptionsRequest& request,
                                              pubsub::ListTopicSubscriptionsResponse& response,
                                              Call& call) {
  ServeList<engine::ListTopicSubscriptions, std::string>(
      method::kListTopicSubscriptions, {api::kTopicType, request.topic()}, request, response, call,
      [&request] { return api::ReadName<TopicName>(request.topic(), "topic"); },
      [&response](std::string& name) { response.add_subscriptions(std::move(name)); });
}

void PublisherService::ListTopicSnapshots(pubsub::ListTopicSnapshotsRequest& request,
                                          pubsub::ListTopicSnapshotsResponse& response,
                                          Call& call) {
  ServeList<engine::ListTopicSnapshots, std::string>(
      method::kListTopicSnapshots, {api::kTopicType, request.topic()}, request, response, call,
      [&request] { return api::ReadName<TopicName>(request.topic(), "topic"); },
      [&response](std::string& name) { response.add_snapshots(std::move(name)); });
}

void PublisherService::DeleteTopic(pubsub::DeleteTopicRequest& request, Empty& /*response*/,
                                   Call& call) {
  Serve(method::kDeleteTopic, {api::kTopicType, request.topic()}, call,
        [&request] { return DecodeName<engine::DeleteTopic>(request.topic(), "topic"); });
}

void PublisherService::DetachSubscription(pubsub::DetachSubscriptionRequest& request,
                                          pubsub::DetachSubscriptionResponse& /*response*/,
                                          Call& call) {
  Serve(method::kDetachSubscription, {api::kSubscriptionType, request.subscription()}, call,
        [&request] {
          return DecodeName<engine::DetachSubscription>(request.subscription(), "subscription");
        });
}

// --- Publish ---

void PublisherService::Publish(pubsub::PublishRequest& request, pubsub::PublishResponse& response,
                               Call& call) {
  const auto decode = [this, &request]() -> StatusOr<TopicName> {
    SLUICE_ASSIGN_OR_RETURN(TopicName topic, api::ReadName<TopicName>(request.topic(), "topic"));
    SLUICE_RETURN_IF_ERROR(UnlessMissing(
        topic, api::CheckMessages(request.messages(), parts_.options.publish_bytes_max)));
    SLUICE_RETURN_IF_ERROR(
        UnlessMissing(topic, api::CheckPublishRules(request.messages(), parts_.options)));
    return topic;
  };
  Begin(method::kPublish, request.topic(), call, decode,
        [this, &request, &response](const Context& context, const TopicName& topic) {
          // Validation may take long and would block the other calls of this thread.
          if (!schema_cache_.Find(request.topic())->schemas.empty() &&
              request.ByteSizeLong() > kCheckedHereBytesMax) {
            return parts_.worker->Post([this, context, topic, &request, &response] {
              CheckAndSend(context, topic, 0, request, response);
            });
          }
          CheckAndSend(context, topic, 0, request, response);
        });
}

void PublisherService::CheckAndSend(const Context& context, const TopicName& topic, int tries,
                                    pubsub::PublishRequest& request,
                                    pubsub::PublishResponse& response) {
  const std::shared_ptr<const api::TopicSchemas> accepted = schema_cache_.Find(request.topic());
  const StatusOr<std::vector<std::string>> revisions =
      api::ValidateMessages(*accepted, request.messages());
  // The first try may have used an outdated schema; the next one is decisive.
  if (!revisions.ok() && tries > 0) return End(context, revisions.status());
  engine::Publish command{topic, nullptr, {}};
  if (revisions.ok()) {
    command.messages = api::StoredMessages(request.messages(), accepted->stamp, *revisions);
    command.checked = accepted->stamp;
  } else {
    command.messages = api::StoredMessages(request.messages(), {}, {});
    // Not a valid schema name, so that the reply contains the schema.
    command.checked.schema.assign(1, '?');
  }
  const auto then = [this, topic, tries, &request, &response](const Context& next_context,
                                                              engine::Result& result) {
    auto& outcome = Expect<engine::MessageResult>(result);
    if (const auto* published = std::get_if<core::Published>(&outcome)) {
      response.mutable_message_ids()->Reserve(static_cast<int>(published->count));
      for (std::size_t i = 0; i < published->count; ++i) {
        response.add_message_ids(api::MessageId(published->first_id + i));
      }
      return End(next_context);
    }
    if (tries == kSchemaTriesMax) {
      return End(next_context,
                 Aborted("topic \"{}\": its schema changes too fast; try again", request.topic()));
    }
    // Parsing schemas and validating messages takes too long for the lane.
    parts_.worker->Post([this, next_context, topic, tries, &request, &response,
                         needs = std::move(Expect<core::SchemaCheckNeeded>(outcome))] {
      auto made = api::ParseTopicSchemas(needs);
      if (!made.ok()) return End(next_context, made.status());
      schema_cache_.Set(request.topic(), *std::move(made));
      CheckAndSend(next_context, topic, tries + 1, request, response);
    });
  };
  SubmitCommand(*parts_.engine, flow_, context,
                engine::Command(engine::MessageCommand(std::move(command))), api::kTopicType, then);
}

}  // namespace sluice::front
