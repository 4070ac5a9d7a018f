// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/inactive_settings.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <cmath>

#include "api/errors.h"
#include "api/pubsub/fields.h"
#include "api/pubsub/strict_rules.h"
#include "api/time_codec.h"
#include "google/protobuf/struct.pb.h"

namespace sluice::api {
namespace {

using google::protobuf::util::MessageDifferencer;
using Ingestion = pubsub::IngestionDataSourceSettings;

constexpr std::string_view kIngestionField = "ingestion_data_source_settings";
// Far below the depth at which protobuf refuses to parse a list of resources.
constexpr int kParameterDepthMax = 10;

std::string_view ExportFieldOf(const pubsub::Subscription& subscription) {
  if (subscription.has_bigquery_config()) return "bigquery_config";
  if (subscription.has_cloud_storage_config()) return "cloud_storage_config";
  return subscription.has_bigtable_config() ? "bigtable_config" : "";
}

/// A subscription with only the exports of `in`, without their states.
pubsub::Subscription ExportsOf(const pubsub::Subscription& in) {
  pubsub::Subscription out;
  const auto copy = [](const auto& from, auto* to) {
    *to = from;
    to->clear_state();
  };
  if (in.has_bigquery_config()) copy(in.bigquery_config(), out.mutable_bigquery_config());
  if (in.has_cloud_storage_config()) {
    copy(in.cloud_storage_config(), out.mutable_cloud_storage_config());
  }
  if (in.has_bigtable_config()) copy(in.bigtable_config(), out.mutable_bigtable_config());
  out.DiscardUnknownFields();
  return out;
}

void DropEmptyExports(pubsub::Subscription* exports) {
  if (exports->bigquery_config().ByteSizeLong() == 0) exports->clear_bigquery_config();
  if (exports->cloud_storage_config().ByteSizeLong() == 0) exports->clear_cloud_storage_config();
  if (exports->bigtable_config().ByteSizeLong() == 0) exports->clear_bigtable_config();
}

/// Calls `visit` with the source, if there is one, and its state for "not found".
template <typename Visit>
void VisitSource(Ingestion* settings, const Visit& visit) {
  if (settings->has_aws_kinesis()) {
    visit(settings->mutable_aws_kinesis(), Ingestion::AwsKinesis::STREAM_NOT_FOUND);
  } else if (settings->has_cloud_storage()) {
    visit(settings->mutable_cloud_storage(), Ingestion::CloudStorage::BUCKET_NOT_FOUND);
  } else if (settings->has_azure_event_hubs()) {
    visit(settings->mutable_azure_event_hubs(), Ingestion::AzureEventHubs::EVENT_HUB_NOT_FOUND);
  } else if (settings->has_aws_msk()) {
    visit(settings->mutable_aws_msk(), Ingestion::AwsMsk::CLUSTER_NOT_FOUND);
  } else if (settings->has_confluent_cloud()) {
    visit(settings->mutable_confluent_cloud(), Ingestion::ConfluentCloud::CLUSTER_NOT_FOUND);
  }
}

/// A topic with only the ingestion of `in`, without its state.
pubsub::Topic IngestionOf(const pubsub::Topic& in) {
  pubsub::Topic out;
  if (!in.has_ingestion_data_source_settings()) return out;
  Ingestion* const settings = out.mutable_ingestion_data_source_settings();
  *settings = in.ingestion_data_source_settings();
  VisitSource(settings, [](auto* source, auto /*not_found*/) { source->clear_state(); });
  out.DiscardUnknownFields();
  return out;
}

Status NeedsSetting(std::string_view field, std::string_view what) {
  return AtField(field, Unimplemented("{}: {} is not supported by this server; with the setting "
                                      "pubsub.accept_exports it is stored, but stays inactive",
                                      field, what));
}

bool IsJsonValue(const google::protobuf::Value& value, int depth);

bool IsJsonObject(const google::protobuf::Struct& object, int depth) {
  return std::all_of(object.fields().begin(), object.fields().end(),
                     [depth](const auto& entry) { return IsJsonValue(entry.second, depth + 1); });
}

/// A stored value that JSON cannot express would fail every list of its project over REST.
bool IsJsonValue(const google::protobuf::Value& value, int depth) {
  if (depth > kParameterDepthMax) return false;
  if (value.has_struct_value()) return IsJsonObject(value.struct_value(), depth);
  const auto& items = value.list_value().values();
  return value.kind_case() != google::protobuf::Value::KIND_NOT_SET &&
         std::isfinite(value.number_value()) &&
         std::all_of(items.begin(), items.end(),
                     [depth](const auto& item) { return IsJsonValue(item, depth + 1); });
}

template <typename Resource>
Status AddTransforms(const Resource& wanted, const Resource& present,
                     const Compatibility& compatibility, Resource* settings) {
  constexpr std::string_view kField = "message_transforms";
  for (const pubsub::MessageTransform& transform : wanted.message_transforms()) {
    if (!transform.disabled()) return NotSupported(kField, "a transform that is not disabled");
    if (!IsJsonObject(transform.ai_inference().unstructured_inference().parameters(), 0)) {
      return AtField(kField, InvalidArgument("{}: parameters must be JSON with at most {} levels",
                                             kField, kParameterDepthMax));
    }
  }
  const auto& transforms = wanted.message_transforms();
  const auto& before = present.message_transforms();
  const auto is_same = [](const auto& a, const auto& b) {
    return MessageDifferencer::Equals(a, b);
  };
  if (!std::equal(transforms.begin(), transforms.end(), before.begin(), before.end(), is_same)) {
    SLUICE_RETURN_IF_ERROR(CheckTransformRules(transforms, compatibility));
  }
  *settings->mutable_message_transforms() = transforms;
  settings->DiscardUnknownFields();
  return absl::OkStatus();
}

Status CheckSettingsSize(const google::protobuf::Message& settings, std::string_view other_field) {
  const std::size_t bytes = settings.ByteSizeLong();
  if (bytes <= kInactiveSettingsBytesMax) return absl::OkStatus();
  return InvalidArgument("message_transforms and {} have {} bytes; the limit is {}", other_field,
                         bytes, kInactiveSettingsBytesMax);
}

}  // namespace

StatusOr<pubsub::Subscription> DecodeInactiveSettings(const pubsub::Subscription& wanted,
                                                      const pubsub::Subscription& present,
                                                      const PubsubOptions& options) {
  pubsub::Subscription settings = ExportsOf(wanted);
  if (options.accepts_exports) DropEmptyExports(&settings);
  const int targets = (wanted.push_config().push_endpoint().empty() ? 0 : 1) +
                      (settings.has_bigquery_config() ? 1 : 0) +
                      (settings.has_cloud_storage_config() ? 1 : 0) +
                      (settings.has_bigtable_config() ? 1 : 0);
  if (targets > 1) {
    return InvalidArgument(
        "a subscription has at most one of push_config, bigquery_config, cloud_storage_config and "
        "bigtable_config");
  }
  if (const std::string_view field = ExportFieldOf(settings); !field.empty()) {
    const bool is_new = !MessageDifferencer::Equals(settings, ExportsOf(present));
    if (is_new && !options.accepts_exports) return NeedsSetting(field, "export");
    SLUICE_RETURN_IF_ERROR(DecodeSpan(settings.cloud_storage_config().max_duration(),
                                      "cloud_storage_config.max_duration")
                               .status());
    if (is_new) SLUICE_RETURN_IF_ERROR(CheckExportRules(settings, options.compatibility));
    if (wanted.enable_exactly_once_delivery() &&
        (is_new || !present.enable_exactly_once_delivery())) {
      SLUICE_RETURN_IF_ERROR(RefuseExactlyOnceExport(field, options.compatibility));
    }
  }
  SLUICE_RETURN_IF_ERROR(AddTransforms(wanted, present, options.compatibility, &settings));
  SLUICE_RETURN_IF_ERROR(CheckSettingsSize(settings, "the export"));
  return settings;
}

StatusOr<pubsub::Topic> DecodeInactiveSettings(const pubsub::Topic& wanted,
                                               const pubsub::Topic& present,
                                               const PubsubOptions& options) {
  pubsub::Topic settings = IngestionOf(wanted);
  if (options.accepts_exports && settings.ingestion_data_source_settings().ByteSizeLong() == 0) {
    settings.clear_ingestion_data_source_settings();
  }
  if (settings.has_ingestion_data_source_settings() &&
      !MessageDifferencer::Equals(settings, IngestionOf(present))) {
    if (!options.accepts_exports) return NeedsSetting(kIngestionField, "ingestion");
    const Ingestion& ingestion = settings.ingestion_data_source_settings();
    SLUICE_RETURN_IF_ERROR(
        DecodeTime(ingestion.cloud_storage().minimum_object_create_time(),
                   "ingestion_data_source_settings.cloud_storage.minimum_object_create_time")
            .status());
    SLUICE_RETURN_IF_ERROR(CheckIngestionRules(ingestion, options.compatibility));
  }
  SLUICE_RETURN_IF_ERROR(AddTransforms(wanted, present, options.compatibility, &settings));
  SLUICE_RETURN_IF_ERROR(CheckSettingsSize(settings, kIngestionField));
  return settings;
}

void SetStates(pubsub::Subscription* subscription) {
  subscription->set_state(ExportFieldOf(*subscription).empty()
                              ? pubsub::Subscription::ACTIVE
                              : pubsub::Subscription::RESOURCE_ERROR);
  if (subscription->has_bigquery_config()) {
    subscription->mutable_bigquery_config()->set_state(pubsub::BigQueryConfig::NOT_FOUND);
  } else if (subscription->has_cloud_storage_config()) {
    subscription->mutable_cloud_storage_config()->set_state(pubsub::CloudStorageConfig::NOT_FOUND);
  } else if (subscription->has_bigtable_config()) {
    subscription->mutable_bigtable_config()->set_state(pubsub::BigtableConfig::NOT_FOUND);
  }
}

void SetStates(pubsub::Topic* topic) {
  topic->set_state(pubsub::Topic::ACTIVE);
  if (!topic->has_ingestion_data_source_settings()) return;
  topic->set_state(pubsub::Topic::INGESTION_RESOURCE_ERROR);
  VisitSource(topic->mutable_ingestion_data_source_settings(),
              [](auto* source, auto not_found) { source->set_state(not_found); });
}

std::string_view ExportField(const core::SubscriptionConfig& config) {
  pubsub::Subscription shown;
  return shown.ParseFromString(config.shown) ? ExportFieldOf(shown) : "";
}

bool HasIngestion(const core::TopicConfig& config) {
  pubsub::Topic shown;
  return shown.ParseFromString(config.shown) && shown.has_ingestion_data_source_settings();
}

}  // namespace sluice::api
