// SPDX-License-Identifier: Apache-2.0
#pragma once

// Settings that are stored and returned, but have no effect: the export of a subscription, the
// ingestion of a topic, and disabled transforms. They are part of `shown`, which the core does not
// interpret. Export and ingestion need PubsubOptions::accepts_exports only to be set or changed, so
// that a stored resource stays usable without it.
//
// Threading: thread-safe. Failure: INVALID_ARGUMENT or UNIMPLEMENTED naming the field.

#include <cstddef>
#include <string_view>

#include "api/pubsub/options.h"
#include "core/messages/resources.h"
#include "google/pubsub/v1/pubsub.pb.h"
#include "sluice/status.h"

namespace sluice::api {

namespace pubsub = google::pubsub::v1;

/// Of one resource, in encoded form.
inline constexpr std::size_t kInactiveSettingsBytesMax = std::size_t{256} << 10;

/// Returns the inactive settings of `wanted`, without output-only fields. An empty export or
/// ingestion means none. `present` is the resource before an update; empty for a new one.
StatusOr<pubsub::Subscription> DecodeInactiveSettings(const pubsub::Subscription& wanted,
                                                      const pubsub::Subscription& present,
                                                      const PubsubOptions& options);
StatusOr<pubsub::Topic> DecodeInactiveSettings(const pubsub::Topic& wanted,
                                               const pubsub::Topic& present,
                                               const PubsubOptions& options);

/// Sets the state of the resource and of its export or ingestion. The API has no state for
/// "inactive", so their destination or source is reported as not found.
void SetStates(pubsub::Subscription* subscription);
void SetStates(pubsub::Topic* topic);

/// The name of the field with the export, such as "bigquery_config"; empty if there is none.
[[nodiscard]] std::string_view ExportField(const core::SubscriptionConfig& config);
[[nodiscard]] bool HasIngestion(const core::TopicConfig& config);

}  // namespace sluice::api
