// SPDX-License-Identifier: Apache-2.0
#include "config/messaging_declarations.h"

#include <google/protobuf/util/message_differencer.h>

#include <set>
#include <utility>

#include "absl/strings/str_join.h"
#include "api/pubsub/fields.h"
#include "api/pubsub/subscription_codec.h"
#include "api/pubsub/topic_codec.h"
#include "config/engine_call.h"
#include "config/full_name.h"
#include "config/resource_changes.h"
#include "front/pubsub/schema_service.h"
#include "front/rest/json_text.h"

namespace sluice::config {
namespace {

namespace pubsub = google::pubsub::v1;

/// Whether the resource needs no update. Compares messages, not bytes, because labels may be
/// serialized in any order.
template <typename Message, typename Config>
bool IsSame(const Config& present, Config declared) {
  Message shown;
  Message wanted;
  SLUICE_CHECK(shown.ParseFromString(present.shown) && wanted.ParseFromString(declared.shown),
               "this server serialized the resource");
  if (!google::protobuf::util::MessageDifferencer::Equals(shown, wanted)) return false;
  declared.shown = present.shown;
  return declared == present;
}

template <typename T>
StatusOr<T> AskEngine(engine::Engine& engine, engine::MessageCommand command) {
  engine::Reply reply = Call(engine, engine::Command(std::move(command)), kDeclarationWaitMax);
  if (!reply.ok()) return reply.status();
  return std::get<T>(std::get<engine::MessageResult>(*std::move(reply)));
}

/// The real options are not known yet; CheckMessaging applies them.
api::PubsubOptions OptionsWhileParsing() {
  api::PubsubOptions options;
  options.accepts_exports = true;
  return options;
}

/// The settings of an existing subscription after its declaration is applied.
StatusOr<core::SubscriptionConfig> WantedConfig(const SubscriptionDeclaration& declared,
                                                core::SubscriptionConfig config) {
  if (declared.origin.only_creates) return config;
  if (!declared.is_partial) return declared.config;
  if (declared.has_ack_deadline) config.ack_deadline_seconds = declared.config.ack_deadline_seconds;
  if (declared.config.push.has_value()) {
    if (config.is_exactly_once) {
      return FailedPrecondition(
          "a subscription with exactly-once delivery cannot have a push endpoint");
    }
    if (!config.push.has_value()) config.push = declared.config.push;
    config.push->endpoint = declared.config.push->endpoint;
  }
  return config;
}

template <typename Resource, typename Message>
std::vector<std::string> ChangesBetween(const Resource& before, const Resource& after,
                                        void (*encode)(const Resource&, Message*)) {
  Message old_settings;
  Message new_settings;
  encode(before, &old_settings);
  encode(after, &new_settings);
  return DescribeChanges(old_settings, new_settings);
}

class MessagingApplier {
 public:
  explicit MessagingApplier(engine::Engine& engine) : engine_(engine) {}

  void Apply(const SchemaDeclaration& declared) {
    const auto present = AskEngine<core::Schema>(engine_, engine::GetSchema{declared.name});
    if (absl::IsNotFound(present.status())) {
      return Count(
          declared.name.ToString(), &report_.created,
          AskEngine<core::Schema>(engine_, engine::CreateSchema{declared.name, declared.draft})
              .status());
    }
    if (declared.origin.only_creates ||
        (present.ok() && PendingChanges(declared, *present).empty())) {
      ++report_.unchanged;
      return;
    }
    report_.changes[declared.name.ToString()] = "a new revision";
    Count(declared.name.ToString(), &report_.updated,
          AskEngine<core::Schema>(engine_, engine::CommitSchema{declared.name, declared.draft})
              .status());
  }

  void Apply(const TopicDeclaration& declared) {
    const auto present = AskEngine<core::Topic>(engine_, engine::GetTopic{declared.name});
    if (absl::IsNotFound(present.status())) {
      return Count(
          declared.name.ToString(), &report_.created,
          AskEngine<core::Topic>(engine_, engine::CreateTopic{declared.name, declared.config})
              .status());
    }
    const std::string name = declared.name.ToString();
    if (!present.ok()) return Count(name, nullptr, present.status());
    if (declared.is_partial || declared.origin.only_creates ||
        IsSame<pubsub::Topic>(present->config, declared.config)) {
      ++report_.unchanged;
      return;
    }
    const auto change = [config = declared.config](const core::TopicConfig&) {
      return StatusOr<core::TopicConfig>(config);
    };
    const auto updated =
        AskEngine<core::Topic>(engine_, engine::UpdateTopic{declared.name, change});
    if (updated.ok()) {
      report_.changes[name] =
          absl::StrJoin(ChangesBetween(*present, *updated, &api::EncodeTopic), ", ");
    }
    Count(name, &report_.updated, updated.status());
  }

  void Apply(const SubscriptionDeclaration& declared) {
    const std::string name = declared.name.ToString();
    const auto present =
        AskEngine<core::Subscription>(engine_, engine::GetSubscription{declared.name});
    if (absl::IsNotFound(present.status())) {
      return Count(
          name, &report_.created,
          AskEngine<core::Subscription>(
              engine_, engine::CreateSubscription{declared.name, declared.topic, declared.config})
              .status());
    }
    if (!present.ok()) return Count(name, nullptr, present.status());
    const core::SubscriptionConfig& config = present->config;
    if (present->is_topic_deleted) {
      return Count(name, nullptr,
                   FailedPrecondition(
                       "its topic was deleted, and a new topic of that name does not replace it; "
                       "delete the subscription, then reload the configuration to recreate it"));
    }
    const StatusOr<core::SubscriptionConfig> wanted = WantedConfig(declared, config);
    if (!wanted.ok()) return Count(name, nullptr, wanted.status());
    if (present->topic != declared.topic || config.filter != wanted->filter ||
        config.is_ordered != wanted->is_ordered) {
      return Count(
          name, nullptr,
          FailedPrecondition("the topic, filter and enableMessageOrdering of a subscription cannot "
                             "be changed; delete it first, which also deletes its backlog"));
    }
    if (IsSame<pubsub::Subscription>(config, *wanted)) {
      ++report_.unchanged;
      return;
    }
    const auto change = [declared](const core::SubscriptionConfig& current) {
      return WantedConfig(declared, current);
    };
    const auto updated =
        AskEngine<core::Subscription>(engine_, engine::UpdateSubscription{declared.name, change});
    if (updated.ok()) {
      report_.changes[name] =
          absl::StrJoin(ChangesBetween(*present, *updated, &api::EncodeSubscription), ", ");
    }
    Count(name, &report_.updated, updated.status());
  }

  void ExemptFromExpiration(const std::vector<SubscriptionDeclaration>& subscriptions) {
    engine::ExemptFromExpiration command;
    for (const SubscriptionDeclaration& each : subscriptions) {
      if (!each.has_expiration_policy) command.names.push_back(each.name);
    }
    const Status status = AskEngine<std::monostate>(engine_, std::move(command)).status();
    if (!status.ok()) Count("the expiration of declared subscriptions", nullptr, status);
  }

  MessagingReport Take() { return std::move(report_); }

 private:
  void Count(const std::string& name, std::vector<std::string>* list, const Status& status) {
    if (status.ok()) {
      list->push_back(name);
    } else {
      report_.failures.push_back(fmt::format("{}: {}", name, Message(status)));
    }
  }

  engine::Engine& engine_;
  MessagingReport report_;
};

}  // namespace

StatusOr<SchemaDeclaration> ReadSchema(std::string_view json, const ServerOptions& options) {
  pubsub::Schema schema;
  SLUICE_RETURN_IF_ERROR(front::ParseJson(json, &schema));
  schema.set_name(FullName(options, "schemas", schema.name()));
  SchemaDeclaration declared;
  declared.origin.source = json;
  SLUICE_ASSIGN_OR_RETURN(declared.name, api::ReadName<SchemaName>(schema.name(), "name"));
  SLUICE_ASSIGN_OR_RETURN(declared.draft, api::DecodeSchemaDraft(schema, "schema"));
  return declared;
}

StatusOr<TopicDeclaration> ReadTopic(std::string_view json, const ServerOptions& options) {
  pubsub::Topic topic;
  SLUICE_RETURN_IF_ERROR(front::ParseJson(json, &topic));
  topic.set_name(FullName(options, "topics", topic.name()));
  if (topic.has_schema_settings()) {
    pubsub::SchemaSettings& settings = *topic.mutable_schema_settings();
    settings.set_schema(FullName(options, "schemas", settings.schema()));
  }
  TopicDeclaration declared;
  declared.origin.source = json;
  SLUICE_ASSIGN_OR_RETURN(declared.name, api::ReadName<TopicName>(topic.name(), "name"));
  SLUICE_ASSIGN_OR_RETURN(declared.config, api::DecodeTopic(topic, OptionsWhileParsing()));
  return declared;
}

StatusOr<SubscriptionDeclaration> ReadSubscription(std::string_view json,
                                                   const ServerOptions& options) {
  pubsub::Subscription subscription;
  SLUICE_RETURN_IF_ERROR(front::ParseJson(json, &subscription));
  subscription.set_name(FullName(options, "subscriptions", subscription.name()));
  subscription.set_topic(FullName(options, "topics", subscription.topic()));
  if (subscription.has_dead_letter_policy()) {
    pubsub::DeadLetterPolicy& policy = *subscription.mutable_dead_letter_policy();
    policy.set_dead_letter_topic(FullName(options, "topics", policy.dead_letter_topic()));
  }
  SubscriptionDeclaration declared;
  declared.origin.source = json;
  declared.has_ack_deadline = subscription.ack_deadline_seconds() != 0;
  declared.has_expiration_policy = subscription.has_expiration_policy();
  SLUICE_ASSIGN_OR_RETURN(declared.name,
                          api::ReadName<SubscriptionName>(subscription.name(), "name"));
  SLUICE_ASSIGN_OR_RETURN(declared.topic, api::ReadName<TopicName>(subscription.topic(), "topic"));
  SLUICE_ASSIGN_OR_RETURN(declared.config,
                          api::DecodeSubscription(subscription, OptionsWhileParsing()));
  return declared;
}

MessagingReport ApplyMessaging(const MessagingDeclarations& declared, engine::Engine& engine) {
  MessagingApplier applier(engine);
  applier.ExemptFromExpiration(declared.subscriptions);
  // Topics name schemas, subscriptions name topics.
  for (const SchemaDeclaration& schema : declared.schemas) applier.Apply(schema);
  for (const TopicDeclaration& topic : declared.topics) applier.Apply(topic);
  // Subscriptions that keep dead letters come first, so that no policy refers to an unread topic.
  std::set<std::string> dead_letter_topics;
  for (const SubscriptionDeclaration& each : declared.subscriptions) {
    if (each.config.dead_letters) {
      dead_letter_topics.insert(each.config.dead_letters->topic.ToString());
    }
  }
  for (const bool keeps_dead_letters : {true, false}) {
    for (const SubscriptionDeclaration& each : declared.subscriptions) {
      if (dead_letter_topics.contains(each.topic.ToString()) == keeps_dead_letters) {
        applier.Apply(each);
      }
    }
  }
  return applier.Take();
}

std::vector<std::string> PendingChanges(const SchemaDeclaration& declared,
                                        const core::Schema& present) {
  if (present.type == declared.draft.type &&
      present.latest().definition == declared.draft.definition) {
    return {};
  }
  return {"definition"};
}

std::vector<std::string> PendingChanges(const TopicDeclaration& declared,
                                        const core::Topic& present) {
  if (declared.is_partial) return {};
  core::Topic wanted = present;
  wanted.config = declared.config;
  return ChangesBetween(present, wanted, &api::EncodeTopic);
}

std::vector<std::string> PendingChanges(const SubscriptionDeclaration& declared,
                                        const core::Subscription& present) {
  core::Subscription wanted = present;
  wanted.config = WantedConfig(declared, present.config).value_or(present.config);
  return ChangesBetween(present, wanted, &api::EncodeSubscription);
}

}  // namespace sluice::config
