// SPDX-License-Identifier: Apache-2.0
#pragma once

// What Google's Pub/Sub refuses although Sluice can serve it. docs/reference/pubsub.md lists the
// rules. Callers check only what a request changes, so that a stored resource stays usable.
//
// Threading: thread-safe. Failure: Google's status in strict mode; otherwise OK, and a report.

#include <string_view>

#include "api/pubsub/options.h"
#include "base/compatibility.h"
#include "core/messages/resources.h"
#include "google/pubsub/v1/pubsub.pb.h"
#include "sluice/status.h"

namespace sluice::api {

namespace pubsub = google::pubsub::v1;

/// `present` is the configuration before an update; null for a new subscription.
Status CheckSubscriptionRules(const core::SubscriptionConfig& wanted,
                              const core::SubscriptionConfig* present,
                              const Compatibility& compatibility);
Status CheckKeyNameRule(std::string_view kms_key_name, const Compatibility& compatibility);
/// Requires: CheckMessages.
Status CheckPublishRules(const google::protobuf::RepeatedPtrField<pubsub::PubsubMessage>& messages,
                         const PubsubOptions& options);

/// Requires: `subscription` has one export, with valid durations.
Status CheckExportRules(const pubsub::Subscription& subscription,
                        const Compatibility& compatibility);
Status RefuseExactlyOnceExport(std::string_view export_field, const Compatibility& compatibility);
Status CheckIngestionRules(const pubsub::IngestionDataSourceSettings& ingestion,
                           const Compatibility& compatibility);
Status CheckTransformRules(
    const google::protobuf::RepeatedPtrField<pubsub::MessageTransform>& transforms,
    const Compatibility& compatibility);

}  // namespace sluice::api
