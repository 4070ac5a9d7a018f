// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds a task by its name, and explains why it is waiting or how it ended. Several tasks can have
// had the same name. A task that is still in the queue takes precedence. If there is none, the
// search takes the latest task of that name among the dead letters, the recently completed tasks
// and the history.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include "admin/explain/response.h"
#include "admin/steps.h"
#include "base/names.h"

namespace sluice::admin {

AsyncResponse FindAndExplainTask(Steps& steps, TaskName name, ResponseAccess responses,
                                 bool shows_request);

}  // namespace sluice::admin
