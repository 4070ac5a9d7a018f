// SPDX-License-Identifier: Apache-2.0
#pragma once

// The routes that list the keys of a queue, and that purge a queue and cancel its attempts.
//
// Threading, ownership and failure: as in handlers.h.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void ListKeys(Context& api, const Request& request, const Respond& respond);
void DeleteEmptyQueue(Context& api, const Request& request, const Respond& respond);
void PurgeQueue(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers
