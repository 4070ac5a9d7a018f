// SPDX-License-Identifier: Apache-2.0
// The part of kinds.h for schemas, topics and subscriptions. Each field of the API's message is a
// setting, except that each label and each field of push_config is a setting of its own.

#include <google/protobuf/util/field_mask_util.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <type_traits>
#include <utility>

#include "api/pubsub/subscription_codec.h"
#include "api/pubsub/topic_codec.h"
#include "base/counted.h"
#include "base/json_codec.h"
#include "base/url.h"
#include "config/plan/kinds.h"
#include "config/plan/message_fields.h"

namespace sluice::config {
namespace {

using google::protobuf::FieldDescriptor;

constexpr std::string_view kLabelPrefix = "labels.";
constexpr char kEndpointSetting[] = "push_config.push_endpoint";
constexpr char kRetentionSetting[] = "message_retention_duration";
/// The name, the labels, and the fields that only the server sets.
constexpr std::string_view kOtherFields[] = {"name", "labels", "state", "detached",
                                             "topic_message_retention_duration"};

/// Calls `visit(setting, JSON pointer, field, message that has the field)`, except for labels.
template <typename Api>
void ForEachField(const Api& message, const auto& visit) {
  for (int i = 0; i < Api::descriptor()->field_count(); ++i) {
    const FieldDescriptor& field = *Api::descriptor()->field(i);
    if (std::ranges::contains(kOtherFields, field.name())) continue;
    if (field.name() != "push_config") {
      visit(std::string(field.name()), fmt::format("/{}", field.json_name()), field, message);
      continue;
    }
    const auto& push = message.GetReflection()->GetMessage(message, &field);
    for (int j = 0; j < field.message_type()->field_count(); ++j) {
      const FieldDescriptor& part = *field.message_type()->field(j);
      visit(fmt::format("push_config.{}", part.name()),
            fmt::format("/pushConfig/{}", part.json_name()), part, push);
    }
  }
}

/// Returns `present` with the `edited` settings of `fresh`.
template <typename Api>
Api WithSettings(Api present, const Api& fresh, const SettingNames& edited) {
  google::protobuf::util::FieldMaskUtil::MergeOptions options;
  options.set_replace_message_fields(true);
  options.set_replace_repeated_fields(true);
  for (const std::string& name : edited) {
    if (name.starts_with(kLabelPrefix)) {
      const std::string key = name.substr(kLabelPrefix.size());
      present.mutable_labels()->erase(key);
      if (fresh.labels().contains(key)) (*present.mutable_labels())[key] = fresh.labels().at(key);
    } else {
      google::protobuf::FieldMask mask;
      mask.add_paths(name);
      google::protobuf::util::FieldMaskUtil::MergeMessageTo(fresh, mask, options, &present);
    }
  }
  return present;
}

template <typename Api>
SettingValues SettingsOfMessage(const Api& message) {
  SettingValues values;
  ForEachField(message, [&](const std::string& name, const std::string& /*pointer*/,
                            const FieldDescriptor& field, const google::protobuf::Message& owner) {
    const google::protobuf::Reflection& reflection = *owner.GetReflection();
    const bool is_set = field.is_repeated() ? reflection.FieldSize(owner, &field) > 0
                                            : reflection.HasField(owner, &field);
    values[name] = {
        is_set ? ExactBytesOf(WithSettings(Api(), message, {name})) : "",
        is_set || field.type() == FieldDescriptor::TYPE_BOOL ? FieldText(owner, field) : "unset"};
  });
  for (const auto& [key, value] : message.labels())
    values[fmt::format("{}{}", kLabelPrefix, key)] = {"=" + value, fmt::format("\"{}\"", value)};
  return values;
}

template <typename Api>
EntrySettings SettingsOfSource(const Declared& origin, SettingValues fresh) {
  EntrySettings settings{.fresh = std::move(fresh)};
  const auto source = ParseUnboundedJson<nlohmann::json>(origin.source);
  ForEachField(Api(), [&](const std::string& name, const std::string& pointer, const auto&...) {
    const nlohmann::json::json_pointer at(pointer);
    if (source.contains(at) && !source.at(at).is_null()) settings.named.insert(name);
  });
  for (const auto& [name, value] : settings.fresh) {
    if (name.starts_with(kLabelPrefix)) settings.named.insert(name);
  }
  return settings;
}

api::pubsub::Topic TopicMessage(const core::TopicConfig& config) {
  api::pubsub::Topic message;
  api::EncodeTopic({.config = config}, &message);
  return message;
}

api::pubsub::Subscription SubscriptionMessage(const TopicName& topic,
                                              const core::SubscriptionConfig& config) {
  api::pubsub::Subscription message;
  api::EncodeSubscription({.topic = topic, .config = config}, &message);
  return message;
}

SettingValues SettingsOfSchema(core::SchemaType type, const std::string& definition) {
  return {{"definition",
           {fmt::format("{} {}", std::to_underlying(type), definition),
            fmt::format("({})", Counted(definition.size(), "byte"))}}};
}

/// A token that is not in the file was meant for the address that the push had when it was set.
Status CheckTokenStays(const core::SubscriptionConfig& fresh,
                       const core::SubscriptionConfig& present,
                       const core::SubscriptionConfig& result) {
  if (!present.push || !result.push || !result.push->has_token) return {};
  const UrlParts from = SplitUrl(present.push->endpoint);
  const UrlParts to = SplitUrl(result.push->endpoint);
  const bool is_same_address = to.HostAndPort() == from.HostAndPort() &&
                               (to.prefix == from.prefix || to.prefix == "https://");
  const bool is_declared =
      fresh.push && fresh.push->has_token &&
      fresh.push->service_account_email == result.push->service_account_email &&
      fresh.push->audience == result.push->audience;
  if (is_same_address || is_declared) return {};
  return FailedPrecondition(
      "the token of its push is not from the file, and would go to another address; remove it from "
      "the subscription, or declare it");
}

Commands OneCommand(engine::MessageCommand command) {
  Commands commands;
  commands.emplace_back(std::move(command));
  return commands;
}

}  // namespace

SettingValues SettingsOfResource(const core::Schema& schema) {
  return SettingsOfSchema(schema.type, schema.latest().definition);
}

SettingValues SettingsOfResource(const core::Topic& topic) {
  SettingValues values = SettingsOfMessage(TopicMessage(topic.config));
  values[kRetentionSetting].keeps_work_for = topic.config.retention.value_or(absl::ZeroDuration());
  return values;
}

SettingValues SettingsOfResource(const core::Subscription& subscription) {
  const core::SubscriptionConfig& config = subscription.config;
  SettingValues values = SettingsOfMessage(SubscriptionMessage(subscription.topic, config));
  values[kRetentionSetting].keeps_work_for = config.retention;
  values["expiration_policy"].keeps_work_for = config.expiration.value_or(absl::InfiniteDuration());
  if (config.retains_acked)
    values["retain_acked_messages"].keeps_work_for = absl::InfiniteDuration();
  if (!config.push) return values;
  // An endpoint may have a secret in its path or query, and the audience is often the endpoint.
  const UrlParts url = SplitUrl(config.push->endpoint);
  values[kEndpointSetting].shown = fmt::format("{}{}/...", url.prefix, url.HostAndPort());
  if (config.push->has_token) {
    values["push_config.oidc_token"].shown = fmt::format(
        "{{account: {}, audience: {}}}", config.push->service_account_email, kHiddenValue);
  }
  return values;
}

EntrySettings SettingsOfEntry(const SchemaDeclaration& entry) {
  return {{"definition"}, SettingsOfSchema(entry.draft.type, entry.draft.definition)};
}
EntrySettings SettingsOfEntry(const TopicDeclaration& entry) {
  return SettingsOfSource<api::pubsub::Topic>(
      entry.origin, SettingsOfResource(core::Topic{.config = entry.config}));
}
EntrySettings SettingsOfEntry(const SubscriptionDeclaration& entry) {
  return SettingsOfSource<api::pubsub::Subscription>(
      entry.origin,
      SettingsOfResource(core::Subscription{.topic = entry.topic, .config = entry.config}));
}

Commands CommandsToCreate(const SchemaDeclaration& entry) {
  return OneCommand(engine::CreateSchema{entry.name, entry.draft});
}
Commands CommandsToCreate(const TopicDeclaration& entry) {
  return OneCommand(engine::CreateTopic{entry.name, entry.config});
}
Commands CommandsToCreate(const SubscriptionDeclaration& entry) {
  return OneCommand(engine::CreateSubscription{entry.name, entry.topic, entry.config});
}

StatusOr<ResourceChange> ChangeResource(const SchemaDeclaration& entry,
                                        const core::Schema& /*present*/,
                                        const SettingNames& edited) {
  if (edited.empty()) return ResourceChange{};
  return ResourceChange{SettingsOfEntry(entry).fresh,
                        OneCommand(engine::CommitSchema{entry.name, entry.draft})};
}

StatusOr<ResourceChange> ChangeResource(const TopicDeclaration& entry, const core::Topic& present,
                                        SettingNames edited) {
  // A declared schema that someone has deleted is created again, and the topic must find it.
  const auto& schema = present.config.schema;
  if (entry.config.schema && schema && schema->is_schema_deleted &&
      schema->schema == entry.config.schema->schema) {
    edited.insert("schema_settings");
  }
  if (edited.empty()) return ResourceChange{};
  const auto change = [fresh = TopicMessage(entry.config), edited](const core::TopicConfig& now) {
    return api::DecodeTopic(WithSettings(TopicMessage(now), fresh, edited), OptionsWhileParsing(),
                            &now);
  };
  core::Topic result = present;
  SLUICE_ASSIGN_OR_RETURN(result.config, change(present.config));
  return ResourceChange{SettingsOfResource(result),
                        OneCommand(engine::UpdateTopic{entry.name, change})};
}

StatusOr<ResourceChange> ChangeResource(const SubscriptionDeclaration& entry,
                                        const core::Subscription& present, SettingNames edited) {
  if (present.is_topic_deleted) {
    return FailedPrecondition(
        "its topic was deleted, and a new topic of that name does not replace it; delete the "
        "subscription, then reload the configuration to recreate it");
  }
  if (edited.contains("topic") || edited.contains("filter") ||
      edited.contains("enable_message_ordering")) {
    return FailedPrecondition(
        "the topic, filter and enableMessageOrdering of a subscription cannot be changed; declare "
        "a subscription with a new name, or delete this one, which also deletes its backlog");
  }
  // A push begins and ends with its endpoint, and all its other settings come and go with that.
  if (!entry.config.push || !present.config.push) {
    const bool has_new_endpoint = edited.contains(kEndpointSetting);
    std::erase_if(edited, [](const std::string& name) { return name.starts_with("push_config."); });
    if (has_new_endpoint) edited.insert("push_config");
  }
  if (edited.empty()) return ResourceChange{};
  const auto change = [topic = entry.topic, fresh = SubscriptionMessage(entry.topic, entry.config),
                       edited](const core::SubscriptionConfig& now) {
    return api::DecodeSubscription(WithSettings(SubscriptionMessage(topic, now), fresh, edited),
                                   OptionsWhileParsing(), &now);
  };
  core::Subscription result = present;
  SLUICE_ASSIGN_OR_RETURN(result.config, change(present.config));
  SLUICE_RETURN_IF_ERROR(CheckTokenStays(entry.config, present.config, result.config));
  return ResourceChange{SettingsOfResource(result),
                        OneCommand(engine::UpdateSubscription{entry.name, change})};
}

}  // namespace sluice::config
