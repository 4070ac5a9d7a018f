// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts subscriptions and snapshots to and from the model of the core.
//
// Threading: thread-safe. Failure: INVALID_ARGUMENT or UNIMPLEMENTED naming the field.

#include <string>
#include <string_view>

#include "api/pubsub/options.h"
#include "core/messages/machine.h"
#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::api {

namespace pubsub = google::pubsub::v1;

void EncodeSubscription(const core::Subscription& subscription, pubsub::Subscription* out);
/// Decodes everything except the names. `present` is null for a new subscription.
StatusOr<core::SubscriptionConfig> DecodeSubscription(
    const pubsub::Subscription& subscription, const PubsubOptions& options = {},
    const core::SubscriptionConfig* present = nullptr);
/// Returns a function that applies the update to the current configuration.
core::SubscriptionChange DecodeSubscriptionUpdate(const pubsub::UpdateSubscriptionRequest& request,
                                                  const PubsubOptions& options = {});
/// The same for a new push target. An empty one changes the subscription to pull.
core::SubscriptionChange DecodePushConfigUpdate(const pubsub::PushConfig& push,
                                                const PubsubOptions& options = {});
/// Returns whether SubscriptionConfig::shown has the label `sluice-ordering: one-at-a-time`.
[[nodiscard]] bool IsOneAtATime(std::string_view shown);

void EncodeSnapshot(const core::Snapshot& snapshot, pubsub::Snapshot* out);
/// Encodes the labels of a snapshot, which the core stores without interpreting them.
StatusOr<std::string> DecodeSnapshotLabels(
    const google::protobuf::Map<std::string, std::string>& labels);
/// Errors: also for an expire_time in the past.
core::SnapshotChange DecodeSnapshotUpdate(const pubsub::UpdateSnapshotRequest& request, Time now);

}  // namespace sluice::api
