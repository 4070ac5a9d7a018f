// SPDX-License-Identifier: Apache-2.0
#pragma once

// The headers by which the admin API recognizes a request as a delivery (a task, job or push) from
// a Sluice server, and the header by which it tells the sender that it has denied the delivery.
// Clients cannot set or remove these request headers (base/http_headers.h).

#include <string_view>

#include "base/http_headers.h"

namespace sluice::dispatch {

/// Every task has one of these two headers.
inline constexpr std::string_view kHttpQueueHeader = "X-CloudTasks-QueueName";
inline constexpr std::string_view kAppEngineQueueHeader = "X-AppEngine-QueueName";
/// Every request of a job has this header.
using sluice::kJobHeader;
/// The User-Agent of every push.
inline constexpr std::string_view kPushUserAgent = "Sluice-Pubsub";

/// The header that the admin API adds to its 403 response when it denies a delivery. The sender can
/// then tell this denial from any other 403, and its error message suggests the rule
/// (outbound_policy.h) that would allow the delivery.
inline constexpr const char* kDeliveryDeniedHeader = "Sluice-Delivery-Denied";

}  // namespace sluice::dispatch
