// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers that concern a whole queue. They list the presets (ready-made settings for a new
// queue), purge or delete a queue, and free the name of one of its dead letters.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

Response GetQueuePresets(Context& api, const Request& request);
/// Lets a dead letter's name be used again, so that an edited task can be created with that name.
/// The queue would otherwise reject that task as a duplicate.
AsyncResponse FreeDeadLetterName(Context& api, const Request& request, Steps& steps);
AsyncResponse DeleteEmptyQueue(Context& api, const Request& request, Steps& steps);
AsyncResponse PurgeQueue(Context& api, const Request& request, Steps& steps);

}  // namespace sluice::admin::handlers
