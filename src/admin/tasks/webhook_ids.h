// SPDX-License-Identifier: Apache-2.0
#pragma once

// `tasks:webhook-ids` returns the `webhook-id` with which waiting tasks are signed. Clients cannot
// compute it, because the public API shows neither the exact time of a task's creation nor the
// origin of a redriven task.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void GetWebhookIds(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers
