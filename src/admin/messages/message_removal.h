// SPDX-License-Identifier: Apache-2.0
#pragma once

// Redrives, deletes, sets aside or retries selected messages of a backlog. The work is done in
// steps, and each step is durable before the next begins. All calls take the same request:
//   POST /admin/v1/messages:ACTION {"subscription", "ids" | "source", "filter" | "all"}
//
// Threading: `respond` and `allows` run on the worker (a shared thread pool). If the request is
// invalid, `respond` runs immediately on the calling thread.
// Failure: errors are sent to the client as JSON responses, which say how many messages were
// changed before the error.

#include <string_view>

#include "admin/json_response.h"
#include "admin/messages/message_call.h"
#include "admin/messages/message_redrive.h"

namespace sluice::admin {

void RedriveFromBacklog(std::string_view body, const MessageCall& call, PermissionCheck allows,
                        const Respond& respond);
void DeleteFromBacklog(std::string_view body, const MessageCall& call, const Respond& respond);
void SetAsideFromBacklog(std::string_view body, const MessageCall& call, const Respond& respond);
void RetryInBacklog(std::string_view body, const MessageCall& call, const Respond& respond);

}  // namespace sluice::admin
