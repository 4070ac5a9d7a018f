// SPDX-License-Identifier: Apache-2.0
#pragma once

// Removes selected messages from a backlog, in steps of which each is durable before the next:
//   POST /admin/v1/messages:redrive {"subscription", "ids" | "source", "filter" | "all"}
//   POST /admin/v1/messages:delete  the same
//
// Threading: `respond` and `allows` run on the worker; for an invalid request, `respond` runs at
// once. Failure: errors are JSON responses, which say how many messages were removed before.

#include <string_view>

#include "admin/json_response.h"
#include "admin/message_call.h"
#include "admin/message_redrive.h"

namespace sluice::admin {

void RedriveFromBacklog(std::string_view body, const MessageCall& call, PermissionCheck allows,
                        const Respond& respond);
void DeleteFromBacklog(std::string_view body, const MessageCall& call, const Respond& respond);

}  // namespace sluice::admin
