// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/strict_rules.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/errors.h"
#include "api/pubsub/fields.h"
#include "base/server_address.h"
#include "base/text.h"
#include "base/url.h"
#include "base/value_text.h"

namespace sluice::api {
namespace {

constexpr std::int32_t kGoogleAckDeadlineSecondsMin = 10;
constexpr std::size_t kGooglePublishBytesMax = 10'000'000;
constexpr std::int64_t kFileBytesMin = 1000;
constexpr std::int64_t kFileBytesMax = std::int64_t{10} << 30;
constexpr std::int64_t kFileMessagesMin = 1000;

/// `rule` completes a sentence that begins with the field.
Status FieldMust(std::string_view field, std::string_view rule) {
  return AtField(field, InvalidArgument("{} must {}", field, rule));
}

/// The last part has the rest of a text with too many.
std::vector<std::string> PartsOf(std::string_view text, char separator) {
  constexpr int kSplitsMax = 16;
  return absl::StrSplit(absl::string_view(text.data(), text.size()),
                        absl::MaxSplits(separator, kSplitsMax));
}

/// Whether `name` is `A/*/B/*...` for the collections A, B and so on.
bool IsNameOf(std::string_view name, std::initializer_list<std::string_view> collections) {
  const std::vector<std::string> parts = PartsOf(name, '/');
  if (parts.size() != 2 * collections.size()) return false;
  std::size_t at = 0;
  for (const std::string_view collection : collections) {
    if (parts[at] != collection || parts[at + 1].empty()) return false;
    at += 2;
  }
  return true;
}

/// Each pair is the name of a field of `parent` and its value.
Status CheckRequired(std::string_view parent,
                     std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  for (const auto& [name, value] : fields) {
    if (value.empty()) return FieldMust(fmt::format("{}.{}", parent, name), "be set");
  }
  return absl::OkStatus();
}

// --- Subscriptions ---

Status CheckAckDeadlineOfGoogle(std::int32_t seconds) {
  if (seconds >= kGoogleAckDeadlineSecondsMin) return absl::OkStatus();
  return AtField("ack_deadline_seconds",
                 InvalidArgument("ack_deadline_seconds is {}; Google requires at least {}", seconds,
                                 kGoogleAckDeadlineSecondsMin));
}

Status CheckRetentionWithinExpiration(const core::SubscriptionConfig& config) {
  if (!config.expiration || config.retention <= *config.expiration) return absl::OkStatus();
  return AtField("message_retention_duration",
                 InvalidArgument("message_retention_duration ({}) is above expiration_policy.ttl "
                                 "({}); a subscription cannot retain messages after it expires",
                                 DurationText(config.retention), DurationText(*config.expiration)));
}

Status CheckEmailField(std::string_view account, std::string_view field) {
  if (IsEmailAddress(account)) return absl::OkStatus();
  return FieldMust(field, "be an email address");
}

bool PushesToThisMachine(std::string_view endpoint) {
  const std::string_view address = SplitUrl(endpoint).HostAndPort();
  const std::size_t host_end = address.starts_with('[') ? address.find(']') + 1 : address.find(':');
  return IsLoopbackHost(address.substr(0, host_end));
}

Status CheckPushTokenUrl(std::string_view endpoint) {
  if (SchemeOf(endpoint) == UrlScheme::kHttps || PushesToThisMachine(endpoint))
    return absl::OkStatus();
  return FieldMust("push_config.push_endpoint",
                   "start with \"https://\" or name this machine if oidc_token is set");
}

// --- Export and ingestion ---

Status CheckBucket(std::string_view bucket, std::string_view field) {
  if (!bucket.empty() && bucket.find('/') == std::string_view::npos) return absl::OkStatus();
  return FieldMust(field, "be the name of a bucket, without \"gs://\" and without a path");
}

Status CheckOptionalAccount(std::string_view account, std::string_view field) {
  return account.empty() ? absl::OkStatus() : CheckEmailField(account, field);
}

Status CheckBigQuery(const pubsub::BigQueryConfig& in) {
  // The project may have a domain, such as example.com:shop.
  std::string table = in.table();
  std::replace(table.begin(), table.end(), ':', '.');
  const std::vector<std::string> parts = PartsOf(table, '.');
  if (parts.size() < 3 || std::find(parts.begin(), parts.end(), "") != parts.end()) {
    return FieldMust("bigquery_config.table", "have the form PROJECT.DATASET.TABLE");
  }
  if (in.use_topic_schema() && in.use_table_schema()) {
    return FieldMust("bigquery_config.use_table_schema", "not be combined with use_topic_schema");
  }
  return CheckOptionalAccount(in.service_account_email(), "bigquery_config.service_account_email");
}

Status CheckCloudStorage(const pubsub::CloudStorageConfig& in) {
  SLUICE_RETURN_IF_ERROR(CheckBucket(in.bucket(), "cloud_storage_config.bucket"));
  if (in.filename_suffix().ends_with('/')) {
    return FieldMust("cloud_storage_config.filename_suffix", "not end in \"/\"");
  }
  if (in.has_max_duration()) {
    SLUICE_RETURN_IF_ERROR(ReadSpanWithin(in.max_duration(), absl::Minutes(1), absl::Minutes(10),
                                          "cloud_storage_config.max_duration")
                               .status());
  }
  if (in.max_bytes() != 0 && (in.max_bytes() < kFileBytesMin || in.max_bytes() > kFileBytesMax)) {
    return FieldMust("cloud_storage_config.max_bytes",
                     fmt::format("lie between {} and {}", kFileBytesMin, kFileBytesMax));
  }
  if (in.max_messages() != 0 && in.max_messages() < kFileMessagesMin) {
    return FieldMust("cloud_storage_config.max_messages",
                     fmt::format("be at least {}", kFileMessagesMin));
  }
  return CheckOptionalAccount(in.service_account_email(),
                              "cloud_storage_config.service_account_email");
}

Status CheckBigtable(const pubsub::BigtableConfig& in) {
  if (!IsNameOf(in.table(), {"projects", "instances", "tables"})) {
    return FieldMust("bigtable_config.table", "have the form projects/*/instances/*/tables/*");
  }
  return CheckOptionalAccount(in.service_account_email(), "bigtable_config.service_account_email");
}

Status CheckExport(const pubsub::Subscription& in) {
  if (in.has_bigquery_config()) return CheckBigQuery(in.bigquery_config());
  if (in.has_cloud_storage_config()) return CheckCloudStorage(in.cloud_storage_config());
  return CheckBigtable(in.bigtable_config());
}

Status CheckIngestion(const pubsub::IngestionDataSourceSettings& in) {
  if (in.has_cloud_storage()) {
    return CheckBucket(in.cloud_storage().bucket(),
                       "ingestion_data_source_settings.cloud_storage.bucket");
  }
  if (in.has_aws_kinesis()) {
    const auto& source = in.aws_kinesis();
    return CheckRequired("ingestion_data_source_settings.aws_kinesis",
                         {{"stream_arn", source.stream_arn()},
                          {"consumer_arn", source.consumer_arn()},
                          {"aws_role_arn", source.aws_role_arn()},
                          {"gcp_service_account", source.gcp_service_account()}});
  }
  if (in.has_aws_msk()) {
    const auto& source = in.aws_msk();
    return CheckRequired("ingestion_data_source_settings.aws_msk",
                         {{"cluster_arn", source.cluster_arn()},
                          {"topic", source.topic()},
                          {"aws_role_arn", source.aws_role_arn()},
                          {"gcp_service_account", source.gcp_service_account()}});
  }
  if (in.has_confluent_cloud()) {
    const auto& source = in.confluent_cloud();
    return CheckRequired("ingestion_data_source_settings.confluent_cloud",
                         {{"bootstrap_server", source.bootstrap_server()},
                          {"topic", source.topic()},
                          {"identity_pool_id", source.identity_pool_id()},
                          {"gcp_service_account", source.gcp_service_account()}});
  }
  return absl::OkStatus();
}

Status CheckTransforms(const google::protobuf::RepeatedPtrField<pubsub::MessageTransform>& all) {
  std::set<std::string_view> names;
  for (const pubsub::MessageTransform& transform : all) {
    if (transform.has_ai_inference()) {
      SLUICE_RETURN_IF_ERROR(CheckRequired("message_transforms.ai_inference",
                                           {{"endpoint", transform.ai_inference().endpoint()}}));
      continue;
    }
    const pubsub::JavaScriptUDF& function = transform.javascript_udf();
    SLUICE_RETURN_IF_ERROR(
        CheckRequired("message_transforms.javascript_udf",
                      {{"function_name", function.function_name()}, {"code", function.code()}}));
    if (!names.insert(function.function_name()).second) {
      return FieldMust("message_transforms.javascript_udf.function_name", "be unique");
    }
  }
  return absl::OkStatus();
}

// --- Messages ---

std::size_t ContentBytes(const pubsub::PubsubMessage& message) {
  std::size_t bytes = message.data().size() + message.ordering_key().size();
  for (const auto& [key, value] : message.attributes()) bytes += key.size() + value.size();
  return bytes;
}

}  // namespace

Status CheckSubscriptionRules(const core::SubscriptionConfig& wanted,
                              const core::SubscriptionConfig* present,
                              const Compatibility& compatibility) {
  if (present == nullptr || present->ack_deadline_seconds != wanted.ack_deadline_seconds) {
    SLUICE_RETURN_IF_ERROR(compatibility.Refuse(
        "short-ack-deadline", CheckAckDeadlineOfGoogle(wanted.ack_deadline_seconds)));
  }
  if (present == nullptr || present->retention != wanted.retention ||
      present->expiration != wanted.expiration) {
    SLUICE_RETURN_IF_ERROR(
        compatibility.Refuse("retention-above-expiration", CheckRetentionWithinExpiration(wanted)));
  }
  if (!wanted.push || !wanted.push->has_token) return absl::OkStatus();
  const core::PushTarget& push = *wanted.push;
  const core::PushTarget before =
      present == nullptr ? core::PushTarget() : present->push.value_or(core::PushTarget());
  if (push.service_account_email != before.service_account_email) {
    SLUICE_RETURN_IF_ERROR(compatibility.Refuse(
        "push-token-account", CheckEmailField(push.service_account_email,
                                              "push_config.oidc_token.service_account_email")));
  }
  if (before.has_token && push.endpoint == before.endpoint) return absl::OkStatus();
  return compatibility.Refuse("push-token-over-http", CheckPushTokenUrl(push.endpoint));
}

Status CheckKeyNameRule(std::string_view kms_key_name, const Compatibility& compatibility) {
  if (kms_key_name.empty() ||
      IsNameOf(kms_key_name, {"projects", "locations", "keyRings", "cryptoKeys"})) {
    return absl::OkStatus();
  }
  return compatibility.Refuse(
      "kms-key-name",
      FieldMust("kms_key_name", "have the form projects/*/locations/*/keyRings/*/cryptoKeys/*"));
}

Status CheckPublishRules(const google::protobuf::RepeatedPtrField<pubsub::PubsubMessage>& messages,
                         const PubsubOptions& options) {
  std::size_t bytes = 0;
  bool has_one_key = true;
  for (const pubsub::PubsubMessage& message : messages) {
    bytes += ContentBytes(message);
    has_one_key = has_one_key && message.ordering_key() == messages[0].ordering_key();
  }
  // A limit that the operator has raised takes precedence.
  if (bytes > kGooglePublishBytesMax && options.publish_bytes_max <= kPublishBytesDefault) {
    SLUICE_RETURN_IF_ERROR(options.compatibility.Refuse(
        "publish-size",
        AtField("messages", InvalidArgument("messages: {} bytes in all; Google's limit is {}",
                                            bytes, kGooglePublishBytesMax))));
  }
  if (has_one_key) return absl::OkStatus();
  return options.compatibility.Refuse(
      "mixed-ordering-keys",
      FailedPrecondition("all messages of a publish request must have the same ordering key, or "
                         "none may have one"));
}

Status CheckExportRules(const pubsub::Subscription& subscription,
                        const Compatibility& compatibility) {
  return compatibility.Refuse("export-settings", CheckExport(subscription));
}

Status RefuseExactlyOnceExport(std::string_view export_field, const Compatibility& compatibility) {
  return compatibility.Refuse("exactly-once-export",
                              FieldMust("enable_exactly_once_delivery",
                                        fmt::format("not be combined with {}", export_field)));
}

Status CheckIngestionRules(const pubsub::IngestionDataSourceSettings& ingestion,
                           const Compatibility& compatibility) {
  return compatibility.Refuse("ingestion-settings", CheckIngestion(ingestion));
}

Status CheckTransformRules(
    const google::protobuf::RepeatedPtrField<pubsub::MessageTransform>& transforms,
    const Compatibility& compatibility) {
  return compatibility.Refuse("transform-settings", CheckTransforms(transforms));
}

}  // namespace sluice::api
