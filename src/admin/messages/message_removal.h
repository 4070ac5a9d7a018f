// SPDX-License-Identifier: Apache-2.0
#pragma once

// Redrives, deletes, sets aside or retries selected messages of a backlog. The work is done in
// steps, and each step is durable before the next begins. All calls take the same request:
//   POST /admin/v1/messages:ACTION {"subscription", "ids" | "source", "filter" | "all"}
//
// Threading, ownership and failure: the rules in steps.h apply. An error says how many messages
// were changed before it.

#include <string_view>

#include "admin/messages/message_call.h"
#include "admin/messages/message_redrive.h"
#include "admin/steps.h"

namespace sluice::admin {

AsyncResponse RedriveFromBacklog(Steps& steps, std::string_view body, PermissionCheck allows);
AsyncResponse DeleteFromBacklog(Steps& steps, std::string_view body);
AsyncResponse SetAsideFromBacklog(Steps& steps, std::string_view body);
AsyncResponse RetryInBacklog(Steps& steps, std::string_view body);

}  // namespace sluice::admin
