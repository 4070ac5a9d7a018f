// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds the headers of an attempt. The task's own headers come first. The queue's headers override
// them. A header is left out if Cloud Tasks reserves its name. The headers that Cloud Tasks itself
// adds come next, with names that depend on the type of target (HTTP, App Engine or job). The HTTP
// client adds the framing headers (Host, Content-Length).
//
// Threading: the function is pure, so any thread may call it.

#include "base/names.h"
#include "core/tasks/effects.h"
#include "dispatch/header_lines.h"
#include "sluice/status.h"

namespace sluice::dispatch {

/// Appends the headers of `attempt` to `headers`. The Authorization header for a bearer token is
/// added later, by TokenExchange.
/// Requires: the task's dispatch_count already includes this attempt.
/// Errors: INVALID_ARGUMENT if a header of the task is not valid.
Status AddAttemptHeaders(const core::StartAttempt& attempt, HeaderLines* headers);

}  // namespace sluice::dispatch
