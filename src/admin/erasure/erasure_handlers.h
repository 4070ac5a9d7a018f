// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers that erase tasks or messages, with their copies. Both search first, and then
// remove all that they have found in one atomic step, so that an interrupted call loses no link
// between an original and its copies and can simply be repeated.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void EraseTask(Context& api, const Request& request, const Respond& respond);
void EraseMessage(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers
