// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers that tail a topic (read its newest messages), and that group, redrive and delete the
// messages of a backlog.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void TailMessages(Context& api, const Request& request, const Respond& respond);
void GroupMessages(Context& api, const Request& request, const Respond& respond);
void RedriveMessages(Context& api, const Request& request, const Respond& respond);
void DeleteMessages(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers
