// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers of the routes that follow, group, redrive and delete messages. See handlers.h.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void TailMessages(Context& api, const Request& request, const Respond& respond);
void GroupMessages(Context& api, const Request& request, const Respond& respond);
void RedriveMessages(Context& api, const Request& request, const Respond& respond);
void DeleteMessages(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers
