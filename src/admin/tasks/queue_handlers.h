// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers that list the presets for a new queue, that purge or delete a queue, and that free
// the name of one of its dead letters.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

Response GetQueuePresets(Context& api, const Request& request);
/// Ends the reservation of a dead letter's name, so that an edited task can be created with it.
void FreeDeadLetterName(Context& api, const Request& request, const Respond& respond);
void DeleteEmptyQueue(Context& api, const Request& request, const Respond& respond);
void PurgeQueue(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers
