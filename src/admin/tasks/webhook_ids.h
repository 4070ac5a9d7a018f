// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements `tasks:webhook-ids`, which returns the `webhook-id` header of waiting tasks. The
// server adds this header to a task's request when it signs the request. Clients cannot compute the
// id. It depends on the exact time of the task's creation and, for a redriven task, on the original
// task, and the public API shows neither.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

AsyncResponse GetWebhookIds(Context& api, const Request& request, Steps& steps);

}  // namespace sluice::admin::handlers
