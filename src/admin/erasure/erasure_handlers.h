// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers that erase tasks or messages, with their copies. Both search first, and then
// remove their finds in steps, beginning with the last find. Each find was reached through earlier
// ones, so an interrupted call loses no link to what remains, and can simply be repeated.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

AsyncResponse EraseTask(Context& api, const Request& request, Steps& steps);
AsyncResponse EraseMessage(Context& api, const Request& request, Steps& steps);
Response GetTaskErasureProgress(Context& api, const Request& request);
Response GetMessageErasureProgress(Context& api, const Request& request);

}  // namespace sluice::admin::handlers
