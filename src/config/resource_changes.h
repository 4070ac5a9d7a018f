// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes for the log how a topic or subscription changes.

#include <google/pubsub/v1/pubsub.pb.h>

#include <string>
#include <vector>

namespace sluice::config {

/// Lists each setting that differs, as in `ack_deadline_seconds 10 -> 60`.
[[nodiscard]] std::vector<std::string> DescribeChanges(const google::pubsub::v1::Topic& before,
                                                       const google::pubsub::v1::Topic& after);
/// Shows only the origin of a push endpoint, because the rest of its URL may be a secret.
[[nodiscard]] std::vector<std::string> DescribeChanges(google::pubsub::v1::Subscription before,
                                                       google::pubsub::v1::Subscription after);

}  // namespace sluice::config
