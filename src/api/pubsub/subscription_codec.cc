// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/subscription_codec.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api/http_rules.h"
#include "api/pubsub/fields.h"
#include "api/pubsub/inactive_settings.h"
#include "api/pubsub/strict_rules.h"
#include "api/time_codec.h"
#include "base/ordering_label.h"
#include "base/redact.h"
#include "base/text.h"
#include "base/url.h"
#include "core/messages/filter.h"

namespace sluice::api {
namespace {

constexpr std::string_view kMutableSubscriptionFields[] = {"push_config",
                                                           "bigquery_config",
                                                           "cloud_storage_config",
                                                           "bigtable_config",
                                                           "ack_deadline_seconds",
                                                           "retain_acked_messages",
                                                           "message_retention_duration",
                                                           "labels",
                                                           "expiration_policy",
                                                           "dead_letter_policy",
                                                           "retry_policy",
                                                           "enable_exactly_once_delivery",
                                                           "message_transforms"};
constexpr std::string_view kSnapshotMutable[] = {"labels", "expire_time"};

constexpr std::int32_t kAckDeadlineMin = 1;  // strict mode has a higher minimum
constexpr std::int32_t kAckDeadlineMax = 600;
constexpr std::int32_t kAttemptsDefault = 5;
constexpr std::int32_t kAttemptsMin = 5;
constexpr std::int32_t kAttemptsMax = 100;
constexpr Duration kBackoffMax = absl::Seconds(600);
constexpr Duration kExpirationMin = absl::Hours(24);
constexpr Duration kExpirationMax = absl::Hours(24 * 366 * 100);
constexpr std::string_view kVersionAttribute = "x-goog-version";
/// Stored if the client set no version. Earlier releases stored an empty one and returned it as v1,
/// so their subscriptions still read that way.
constexpr std::string_view kNoVersion = "none";

// --- Encoding ---

void EncodePush(const core::PushTarget& push, pubsub::PushConfig* out) {
  out->set_push_endpoint(push.endpoint);
  if (push.version != kNoVersion) {
    (*out->mutable_attributes())[std::string(kVersionAttribute)] =
        push.version.empty() ? "v1" : push.version;
  }
  if (push.is_unwrapped) {
    out->mutable_no_wrapper()->set_write_metadata(push.writes_metadata);
  }
  if (push.has_token) {
    out->mutable_oidc_token()->set_service_account_email(push.service_account_email);
    out->mutable_oidc_token()->set_audience(push.audience);
  }
}

void EncodeSubscriptionConfig(const core::SubscriptionConfig& config, pubsub::Subscription* out) {
  SLUICE_CHECK(out->ParseFromString(config.shown), "the stored message must parse");
  // Earlier releases stored a version for subscriptions that are pulled.
  out->mutable_push_config()->Clear();
  if (config.push) EncodePush(*config.push, out->mutable_push_config());
  out->set_ack_deadline_seconds(config.ack_deadline_seconds);
  out->set_retain_acked_messages(config.retains_acked);
  EncodeSpan(config.retention, out->mutable_message_retention_duration());
  out->set_enable_message_ordering(config.is_ordered);
  out->mutable_expiration_policy();
  if (config.expiration) {
    EncodeSpan(*config.expiration, out->mutable_expiration_policy()->mutable_ttl());
  }
  out->set_filter(config.filter);
  if (config.dead_letters) {
    pubsub::DeadLetterPolicy* policy = out->mutable_dead_letter_policy();
    policy->set_dead_letter_topic(config.dead_letters->topic.ToString());
    policy->set_max_delivery_attempts(config.dead_letters->delivery_attempts_max);
  }
  if (config.retry) {
    EncodeSpan(config.retry->minimum_backoff,
               out->mutable_retry_policy()->mutable_minimum_backoff());
    EncodeSpan(config.retry->maximum_backoff,
               out->mutable_retry_policy()->mutable_maximum_backoff());
  }
  out->set_enable_exactly_once_delivery(config.is_exactly_once);
}

// --- Decoding ---

/// Whether a request can be sent to `url`. Scheme and host were checked before.
bool IsCallable(std::string_view url) {
  const auto is_plain = [](unsigned char c) { return c > ' ' && c != 0x7f; };
  if (!std::all_of(url.begin(), url.end(), is_plain)) return false;
  const std::string_view authority = SplitUrl(url).HostAndPort();
  const std::size_t colon = authority.rfind(':');
  if (colon == std::string_view::npos || colon < authority.rfind(']') + 1) return true;
  const std::string_view port = authority.substr(colon + 1);
  return port.empty() || ParseNumber<std::uint16_t>(port).has_value();
}

/// kNoVersion if it is not set.
StatusOr<std::string> DecodePushVersion(const pubsub::PushConfig& in) {
  std::string version(kNoVersion);
  for (const auto& [key, value] : in.attributes()) {
    if (key != kVersionAttribute) {
      return AtField("push_config.attributes",
                     InvalidArgument("push_config.attributes: \"{}\" is not known; the only one is "
                                     "{}",
                                     key.substr(0, 100), kVersionAttribute));
    }
    if (value == "v1beta1") return NotSupported("push_config.attributes", "the v1beta1 envelope");
    // Both name the same envelope.
    if (value != "v1" && value != "v1beta2") {
      return AtField(
          "push_config.attributes",
          InvalidArgument("push_config.attributes: {} is \"{}\"; it may be v1 or v1beta2",
                          kVersionAttribute, value.substr(0, 100)));
    }
    version = value;
  }
  return version;
}

StatusOr<std::optional<core::PushTarget>> DecodePush(const pubsub::PushConfig& in) {
  SLUICE_ASSIGN_OR_RETURN(std::string version, DecodePushVersion(in));
  if (in.push_endpoint().empty()) {
    if (in.has_oidc_token() || in.has_no_wrapper()) {
      return AtField("push_config.push_endpoint",
                     InvalidArgument("push_config.push_endpoint is required with other settings of "
                                     "push_config"));
    }
    return std::optional<core::PushTarget>();
  }
  SLUICE_RETURN_IF_ERROR(CheckNotHidden(in.push_endpoint(), "push_config.push_endpoint"));
  SLUICE_RETURN_IF_ERROR(
      CheckNotHidden(in.oidc_token().audience(), "push_config.oidc_token.audience"));
  SLUICE_RETURN_IF_ERROR(CheckUrl(in.push_endpoint(), "push_config.push_endpoint"));
  if (!IsCallable(in.push_endpoint())) {
    return AtField("push_config.push_endpoint",
                   InvalidArgument("push_config.push_endpoint: spaces and control characters must "
                                   "be percent-encoded, and a port is at most 65535"));
  }
  core::PushTarget push;
  push.endpoint = in.push_endpoint();
  push.is_unwrapped = in.has_no_wrapper();
  push.writes_metadata = in.no_wrapper().write_metadata();
  push.version = std::move(version);
  if (in.has_oidc_token()) {
    if (in.oidc_token().service_account_email().empty()) {
      return AtField("push_config.oidc_token.service_account_email",
                     InvalidArgument("push_config.oidc_token.service_account_email is required"));
    }
    push.has_token = true;
    push.service_account_email = in.oidc_token().service_account_email();
    push.audience = in.oidc_token().audience();
  }
  return std::optional(std::move(push));
}

StatusOr<core::DeadLetterPolicy> DecodeDeadLetters(const pubsub::DeadLetterPolicy& in) {
  core::DeadLetterPolicy policy;
  SLUICE_ASSIGN_OR_RETURN(
      policy.topic,
      ReadName<TopicName>(in.dead_letter_topic(), "dead_letter_policy.dead_letter_topic"));
  const std::int32_t attempts =
      in.max_delivery_attempts() == 0 ? kAttemptsDefault : in.max_delivery_attempts();
  if (attempts < kAttemptsMin || attempts > kAttemptsMax) {
    return AtField("dead_letter_policy.max_delivery_attempts",
                   InvalidArgument("dead_letter_policy.max_delivery_attempts is {}; it must lie "
                                   "between {} and {}",
                                   attempts, kAttemptsMin, kAttemptsMax));
  }
  policy.delivery_attempts_max = attempts;
  return policy;
}

StatusOr<core::MessageRetryPolicy> DecodeRetry(const pubsub::RetryPolicy& in) {
  core::MessageRetryPolicy retry;
  if (in.has_minimum_backoff()) {
    SLUICE_ASSIGN_OR_RETURN(retry.minimum_backoff,
                            ReadSpanWithin(in.minimum_backoff(), absl::ZeroDuration(), kBackoffMax,
                                           "retry_policy.minimum_backoff"));
  }
  if (in.has_maximum_backoff()) {
    SLUICE_ASSIGN_OR_RETURN(retry.maximum_backoff,
                            ReadSpanWithin(in.maximum_backoff(), absl::ZeroDuration(), kBackoffMax,
                                           "retry_policy.maximum_backoff"));
  }
  if (retry.minimum_backoff > retry.maximum_backoff) {
    return AtField(
        "retry_policy.minimum_backoff",
        InvalidArgument("retry_policy.minimum_backoff ({}) is above maximum_backoff ({})",
                        absl::FormatDuration(retry.minimum_backoff),
                        absl::FormatDuration(retry.maximum_backoff)));
  }
  return retry;
}

StatusOr<std::optional<Duration>> DecodeExpiration(const pubsub::Subscription& in,
                                                   const Compatibility& compatibility) {
  // Google's default deletes a quiet subscription with its backlog.
  if (!in.has_expiration_policy() && compatibility.is_strict())
    return std::optional(core::kExpirationDefault);
  if (!in.expiration_policy().has_ttl()) return std::optional<Duration>();
  SLUICE_ASSIGN_OR_RETURN(const Duration ttl,
                          ReadSpanWithin(in.expiration_policy().ttl(), kExpirationMin,
                                         kExpirationMax, "expiration_policy.ttl"));
  return std::optional(ttl);
}

StatusOr<std::int32_t> DecodeAckDeadline(std::int32_t seconds) {
  if (seconds == 0) return core::kAckDeadlineSecondsDefault;
  if (seconds < kAckDeadlineMin || seconds > kAckDeadlineMax) {
    return AtField("ack_deadline_seconds",
                   InvalidArgument("ack_deadline_seconds is {}; it must lie between {} and {}",
                                   seconds, kAckDeadlineMin, kAckDeadlineMax));
  }
  return seconds;
}

std::optional<std::string> OrderingLabelOf(const pubsub::Subscription& subscription) {
  const auto found = subscription.labels().find(std::string(kOrderingLabel));
  if (found == subscription.labels().end()) return std::nullopt;
  return found->second;
}

/// Earlier releases accepted any value, so a label that an update leaves alone is not checked.
Status CheckOrderingLabel(const pubsub::Subscription& in, const pubsub::Subscription& before) {
  const std::optional<std::string> value = OrderingLabelOf(in);
  if (!value || value == OrderingLabelOf(before)) return absl::OkStatus();
  if (*value != kOneAtATime) {
    return AtField("labels", InvalidArgument("labels: {} is \"{}\", but its only value is {}",
                                             kOrderingLabel, *value, kOneAtATime));
  }
  if (in.enable_message_ordering()) return absl::OkStatus();
  return AtField("labels", InvalidArgument("labels: {}: {} requires enable_message_ordering, which "
                                           "can only be set when a subscription is created",
                                           kOrderingLabel, kOneAtATime));
}

/// `present` is null for a new subscription.
StatusOr<core::SubscriptionConfig> DecodeSubscriptionConfig(const pubsub::Subscription& in,
                                                            const core::SubscriptionConfig* present,
                                                            const PubsubOptions& options) {
  pubsub::Subscription before;
  if (present != nullptr) EncodeSubscriptionConfig(*present, &before);
  SLUICE_ASSIGN_OR_RETURN(pubsub::Subscription shown, DecodeInactiveSettings(in, before, options));
  SLUICE_RETURN_IF_ERROR(CheckLabels(in.labels(), "labels"));
  SLUICE_RETURN_IF_ERROR(CheckOrderingLabel(in, before));
  core::SubscriptionConfig config;
  SLUICE_ASSIGN_OR_RETURN(config.ack_deadline_seconds,
                          DecodeAckDeadline(in.ack_deadline_seconds()));
  config.retains_acked = in.retain_acked_messages();
  if (in.has_message_retention_duration()) {
    SLUICE_ASSIGN_OR_RETURN(config.retention,
                            ReadSpanWithin(in.message_retention_duration(), kRetentionMin,
                                           kRetentionMax, "message_retention_duration"));
  }
  SLUICE_ASSIGN_OR_RETURN(config.expiration, DecodeExpiration(in, options.compatibility));
  config.is_ordered = in.enable_message_ordering();
  config.is_exactly_once = in.enable_exactly_once_delivery();
  if (const auto filter = core::MessageFilter::Parse(in.filter()); !filter.ok()) {
    return AtField("filter", filter.status());
  }
  config.filter = in.filter();
  if (in.has_dead_letter_policy()) {
    SLUICE_ASSIGN_OR_RETURN(config.dead_letters, DecodeDeadLetters(in.dead_letter_policy()));
  }
  if (in.has_retry_policy()) {
    SLUICE_ASSIGN_OR_RETURN(config.retry, DecodeRetry(in.retry_policy()));
  }
  SLUICE_ASSIGN_OR_RETURN(config.push, DecodePush(in.push_config()));
  if (config.push && config.is_exactly_once) {
    return AtField("enable_exactly_once_delivery",
                   InvalidArgument("enable_exactly_once_delivery cannot be combined with "
                                   "push_config.push_endpoint"));
  }
  SLUICE_RETURN_IF_ERROR(CheckSubscriptionRules(config, present, options.compatibility));
  *shown.mutable_labels() = in.labels();
  config.shown = shown.SerializeAsString();
  return config;
}

}  // namespace

void EncodeSubscription(const core::Subscription& subscription, pubsub::Subscription* out) {
  EncodeSubscriptionConfig(subscription.config, out);
  out->set_name(subscription.name.ToString());
  out->set_topic(subscription.is_topic_deleted ? std::string(kDeletedTopic)
                                               : subscription.topic.ToString());
  out->set_detached(subscription.is_detached);
  if (subscription.topic_retention) {
    EncodeSpan(*subscription.topic_retention, out->mutable_topic_message_retention_duration());
  }
  SetStates(out);
}

StatusOr<core::SubscriptionConfig> DecodeSubscription(const pubsub::Subscription& subscription,
                                                      const PubsubOptions& options,
                                                      const core::SubscriptionConfig* present) {
  return DecodeSubscriptionConfig(subscription, present, options);
}

core::SubscriptionChange DecodeSubscriptionUpdate(const pubsub::UpdateSubscriptionRequest& request,
                                                  const PubsubOptions& options) {
  return [request,
          options](const core::SubscriptionConfig& present) -> StatusOr<core::SubscriptionConfig> {
    pubsub::Subscription merged;
    EncodeSubscriptionConfig(present, &merged);
    SLUICE_RETURN_IF_ERROR(MergeByMask(request.update_mask(), request.subscription(),
                                       kMutableSubscriptionFields, &merged));
    return DecodeSubscriptionConfig(merged, &present, options);
  };
}

core::SubscriptionChange DecodePushConfigUpdate(const pubsub::PushConfig& push,
                                                const PubsubOptions& options) {
  return [push,
          options](const core::SubscriptionConfig& present) -> StatusOr<core::SubscriptionConfig> {
    pubsub::Subscription changed;
    EncodeSubscriptionConfig(present, &changed);
    pubsub::PushConfig wanted = push;
    // Unlike an update, ModifyPushConfig keeps a version that it does not name.
    if (wanted.attributes().empty()) {
      *wanted.mutable_attributes() = changed.push_config().attributes();
    }
    *changed.mutable_push_config() = std::move(wanted);
    return DecodeSubscriptionConfig(changed, &present, options);
  };
}

bool IsOneAtATime(std::string_view shown) {
  pubsub::Subscription subscription;
  return subscription.ParseFromArray(shown.data(), static_cast<int>(shown.size())) &&
         OrderingLabelOf(subscription) == kOneAtATime;
}

void EncodeSnapshot(const core::Snapshot& snapshot, pubsub::Snapshot* out) {
  SLUICE_CHECK(out->ParseFromString(snapshot.shown), "the stored message must parse");
  out->set_name(snapshot.name.ToString());
  out->set_topic(snapshot.topic.ToString());
  EncodeTime(snapshot.expire_time, out->mutable_expire_time());
}

StatusOr<std::string> DecodeSnapshotLabels(
    const google::protobuf::Map<std::string, std::string>& labels) {
  SLUICE_RETURN_IF_ERROR(CheckLabels(labels, "labels"));
  pubsub::Snapshot shown;
  *shown.mutable_labels() = labels;
  return shown.SerializeAsString();
}

core::SnapshotChange DecodeSnapshotUpdate(const pubsub::UpdateSnapshotRequest& request, Time now) {
  return [request, now](const core::Snapshot& present) -> StatusOr<core::Snapshot> {
    pubsub::Snapshot merged;
    EncodeSnapshot(present, &merged);
    SLUICE_RETURN_IF_ERROR(
        MergeByMask(request.update_mask(), request.snapshot(), kSnapshotMutable, &merged));
    core::Snapshot changed = present;
    SLUICE_ASSIGN_OR_RETURN(changed.shown, DecodeSnapshotLabels(merged.labels()));
    SLUICE_ASSIGN_OR_RETURN(changed.expire_time, DecodeTime(merged.expire_time(), "expire_time"));
    if (changed.expire_time != present.expire_time &&
        (changed.expire_time <= now ||
         changed.expire_time > now + core::kMessageRetentionDefault)) {
      return AtField("expire_time",
                     InvalidArgument("expire_time must lie in the next {}",
                                     absl::FormatDuration(core::kMessageRetentionDefault)));
    }
    return changed;
  };
}

}  // namespace sluice::api
