// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lists, groups, redrives and deletes the dead letters of a queue for the admin API. A request runs
// in small steps, each a separate command, so that other calls are served in between. Each step is
// durable before the next one begins. A request never redrives a task twice, even if the task fails
// again in the meantime.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include "admin/dead_letters/dead_letter_request.h"
#include "admin/steps.h"

namespace sluice::admin {

AsyncResponse RunDeadLetters(Steps& steps, const DeadLetterRequest& request);

}  // namespace sluice::admin
