// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/topic_codec.h"

#include "api/pubsub/fields.h"
#include "api/pubsub/inactive_settings.h"
#include "api/pubsub/strict_rules.h"
#include "api/time_codec.h"

namespace sluice::api {
namespace {

constexpr std::string_view kMutableTopicFields[] = {"labels",
                                                    "message_storage_policy",
                                                    "schema_settings",
                                                    "message_transforms",
                                                    "message_retention_duration",
                                                    "ingestion_data_source_settings"};

void EncodeSettings(const core::SchemaSettings& settings, pubsub::SchemaSettings* out) {
  out->set_schema(settings.is_schema_deleted ? std::string(kDeletedSchema)
                                             : settings.schema.ToString());
  out->set_encoding(settings.encoding == core::MessageEncoding::kJson ? pubsub::JSON
                                                                      : pubsub::BINARY);
  out->set_first_revision_id(settings.first_revision);
  out->set_last_revision_id(settings.last_revision);
}

void EncodeTopicConfig(const core::TopicConfig& config, pubsub::Topic* out) {
  SLUICE_CHECK(out->ParseFromString(config.shown), "the stored message must parse");
  if (config.retention) {
    EncodeSpan(*config.retention, out->mutable_message_retention_duration());
  }
  if (config.schema) EncodeSettings(*config.schema, out->mutable_schema_settings());
}

StatusOr<core::SchemaSettings> DecodeSettings(const pubsub::SchemaSettings& in,
                                              const core::TopicConfig* present) {
  core::SchemaSettings settings;
  if (in.schema() == kDeletedSchema && present != nullptr && present->schema &&
      present->schema->is_schema_deleted) {
    settings = *present->schema;
  } else {
    SLUICE_ASSIGN_OR_RETURN(settings.schema,
                            ReadName<SchemaName>(in.schema(), "schema_settings.schema"));
  }
  switch (in.encoding()) {
    case pubsub::JSON:
      settings.encoding = core::MessageEncoding::kJson;
      break;
    case pubsub::BINARY:
      settings.encoding = core::MessageEncoding::kBinary;
      break;
    default:
      return AtField("schema_settings.encoding",
                     InvalidArgument("schema_settings.encoding must be JSON or BINARY"));
  }
  settings.first_revision = in.first_revision_id();
  settings.last_revision = in.last_revision_id();
  return settings;
}

/// `present` is null for a new topic.
StatusOr<core::TopicConfig> Decode(const pubsub::Topic& topic, const core::TopicConfig* present,
                                   const PubsubOptions& options) {
  pubsub::Topic before;
  if (present != nullptr) EncodeTopicConfig(*present, &before);
  SLUICE_ASSIGN_OR_RETURN(pubsub::Topic shown, DecodeInactiveSettings(topic, before, options));
  SLUICE_RETURN_IF_ERROR(CheckLabels(topic.labels(), "labels"));
  if (topic.has_message_storage_policy() &&
      topic.message_storage_policy().allowed_persistence_regions().empty()) {
    return AtField("message_storage_policy.allowed_persistence_regions",
                   InvalidArgument("message_storage_policy.allowed_persistence_regions is empty"));
  }
  core::TopicConfig config;
  if (topic.has_message_retention_duration()) {
    SLUICE_ASSIGN_OR_RETURN(config.retention,
                            ReadSpanWithin(topic.message_retention_duration(), kRetentionMin,
                                           kRetentionMax, "message_retention_duration"));
  }
  if (topic.has_schema_settings()) {
    SLUICE_ASSIGN_OR_RETURN(config.schema, DecodeSettings(topic.schema_settings(), present));
  }
  if (topic.kms_key_name() != before.kms_key_name()) {
    SLUICE_RETURN_IF_ERROR(CheckKeyNameRule(topic.kms_key_name(), options.compatibility));
  }
  *shown.mutable_labels() = topic.labels();
  if (topic.has_message_storage_policy()) {
    *shown.mutable_message_storage_policy() = topic.message_storage_policy();
  }
  shown.set_kms_key_name(topic.kms_key_name());
  config.shown = shown.SerializeAsString();
  return config;
}

}  // namespace

void EncodeTopic(const core::Topic& topic, pubsub::Topic* out) {
  EncodeTopicConfig(topic.config, out);
  out->set_name(topic.name.ToString());
  SetStates(out);
}

StatusOr<core::TopicConfig> DecodeTopic(const pubsub::Topic& topic, const PubsubOptions& options,
                                        const core::TopicConfig* present) {
  return Decode(topic, present, options);
}

core::TopicChange DecodeTopicUpdate(const pubsub::UpdateTopicRequest& request,
                                    const PubsubOptions& options) {
  return [request, options](const core::TopicConfig& present) -> StatusOr<core::TopicConfig> {
    pubsub::Topic topic;
    EncodeTopicConfig(present, &topic);
    SLUICE_RETURN_IF_ERROR(
        MergeByMask(request.update_mask(), request.topic(), kMutableTopicFields, &topic));
    return Decode(topic, &present, options);
  };
}

}  // namespace sluice::api
