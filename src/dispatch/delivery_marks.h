// SPDX-License-Identifier: Apache-2.0
#pragma once

// The request headers that mark a delivery (a task, job or push) from a Sluice server. The admin
// API uses them to recognize and deny deliveries, so clients cannot set or remove them
// (base/http_headers.h). This file also has the response header that reports such a denial.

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
