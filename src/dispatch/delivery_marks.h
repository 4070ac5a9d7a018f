// SPDX-License-Identifier: Apache-2.0
#pragma once

// The headers by which a Sluice server recognizes the tasks, jobs and pushes of any other, and
// tells it about a denial. Clients cannot set or remove the request headers (base/http_headers.h).

#include <string_view>

#include "base/http_headers.h"

namespace sluice::dispatch {

/// Every task has one of these two headers.
inline constexpr std::string_view kHttpQueueHeader = "X-CloudTasks-QueueName";
inline constexpr std::string_view kAppEngineQueueHeader = "X-AppEngine-QueueName";
/// Every request of a job has this one.
using sluice::kJobHeader;
/// The User-Agent of every push.
inline constexpr std::string_view kPushUserAgent = "Sluice-Pubsub";

/// In the 403 response of the admin API to a delivery.
inline constexpr const char* kDeliveryDeniedHeader = "Sluice-Delivery-Denied";

}  // namespace sluice::dispatch
