// SPDX-License-Identifier: Apache-2.0
#pragma once

// A `dead-letters:redrive` that edits the request. It reads the dead letter, checks the edited
// request and the caller as a create would, and then redrives as usual, in one write. A dead letter
// never changes, so the write needs no condition except that the dead letter still exists.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/dead_letters/dead_letter_request.h"
#include "admin/handlers.h"

namespace sluice::admin::handlers {

/// Requires: `request` has an edit.
AsyncResponse RedriveEdited(const Context& api, const Request& http, Steps& steps,
                            DeadLetterRequest request);

}  // namespace sluice::admin::handlers
